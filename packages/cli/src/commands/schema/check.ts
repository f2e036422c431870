/**
 * `jackdaw schema check`: whether a schema could be registered as the next version; exit code 1 when not.
 */
import { defineCommand } from '../../command.ts';
import { exitCodes } from '../../failure.ts';
import { registryOf, RegistryRefusal, type RegistryClient } from '../../schema/registry-client.ts';
import { readSchema, withSchema, type SentSchema, type SubjectSchemaArguments } from '../../schema/schema-file.ts';

interface Verdict {
  readonly is_compatible: boolean;
  readonly messages?: readonly string[];
}

export const command = defineCommand({
  build: (yargs) => withSchema(yargs),
  run: async (args, context) => {
    const sent = await readSchema(args, context);
    const registry = await registryOf(context, args['schema-registry']);
    const { is_compatible: isCompatible, messages = [] } = await verdictOn(registry, sent, args);
    await context.out.sheet({
      data: { subject: args.subject, isCompatible, messages },
      name: String(isCompatible),
      lines: (paint) => [
        isCompatible ? paint('good', 'compatible') : paint('bad', 'not compatible'),
        ...messages.map((message) => `  ${message}`),
      ],
    });
    return isCompatible ? exitCodes.done : exitCodes.failed;
  },
});

/** A subject without versions takes any schema; older registries call it unknown. */
async function verdictOn(
  registry: RegistryClient,
  sent: SentSchema,
  { subject, normalize }: SubjectSchemaArguments,
): Promise<Verdict> {
  const query = normalize === true ? 'verbose=true&normalize=true' : 'verbose=true';
  const path = `/compatibility/subjects/${encodeURIComponent(subject)}/versions?${query}`;
  try {
    return await registry.ask<Verdict>(path, { method: 'POST', body: sent });
  } catch (error) {
    if (error instanceof RegistryRefusal && error.registryCode === 40401) return { is_compatible: true };
    throw error;
  }
}
