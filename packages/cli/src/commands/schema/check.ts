/**
 * `jackdaw schema check`: checks whether a schema can be registered as a subject's next version. Exits with code 1 if not.
 */
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { checkCompatibility } from '../../schema/compatibility.ts';
import { registryOf, RegistryError, type RegistryClient } from '../../schema/registry-client.ts';
import { readSchema, withSchema } from '../../schema/schema-file.ts';

export const command = defineCommand({
  build: (yargs) => withSchema(yargs),
  run: async (args, context) => {
    const sent = await readSchema(args, context);
    const registry = await registryOf(context, args['schema-registry']);
    const { is_compatible: isCompatible, messages = [] } = await checkCompatibility(registry, sent, args);
    const isNewSubject = isCompatible && !(await hasVersions(registry, args.subject));
    if (isNewSubject) {
      context.out.warn(
        `subject ${args.subject} has no versions, so nothing was compared; see \`jackdaw schema list\` for the names`,
      );
    }
    await context.out.sheet({
      data: { subject: args.subject, isCompatible, isNewSubject, messages },
      name: String(isCompatible),
      lines: (paint) => [
        isCompatible ? paint('good', 'compatible') : paint('bad', 'not compatible'),
        ...messages.map((message) => `  ${message}`),
      ],
    });
    return isCompatible ? exitCodes.done : exitCodes.failed;
  },
});

async function hasVersions(registry: RegistryClient, subject: string): Promise<boolean> {
  try {
    await registry.request(`/subjects/${encodeURIComponent(subject)}/versions`);
    return true;
  } catch (error) {
    if (error instanceof RegistryError && error.registryCode === 40401) return false;
    throw error;
  }
}
