/**
 * `jackdaw schema compat`: shows or sets the compatibility level of a subject, or the global default.
 */
import { defineCommand } from '../../command.ts';
import { flag } from '../../input/options.ts';
import { renderFacts } from '../../output/table.ts';
import { expectLevel, levelNamed, levels } from '../../schema/compatibility.ts';
import { registryOf, registryOption } from '../../schema/registry-client.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('subject', {
        type: 'string',
        describe: 'The subject, such as orders-value; omit it for the global level',
      })
      .positional('level', { type: 'string', describe: `${levels.join(', ')}; default: show the current one` })
      .option('unset', flag('Remove the subject’s override'))
      .option('schema-registry', registryOption),
  run: async (args, context) => {
    // A single argument that names a level, as in `schema compat full`, sets the global default.
    const isForAll = args.level === undefined && levelNamed(args.subject ?? '') !== undefined;
    const subject = isForAll ? undefined : args.subject;
    const requested = isForAll ? args.subject : args.level;
    const registry = await registryOf(context, args['schema-registry']);
    const path = subject === undefined ? '/config' : `/config/${encodeURIComponent(subject)}`;
    if (args.unset) await registry.request(path, { method: 'DELETE' });
    else if (requested !== undefined)
      await registry.request(path, { method: 'PUT', body: { compatibility: expectLevel(requested) } });
    const found = await registry.request<{ compatibilityLevel: string }>(`${path}?defaultToGlobal=true`);
    const level = found.compatibilityLevel.toLowerCase();
    await context.out.sheet({
      data: { subject: subject ?? null, compatibility: found.compatibilityLevel },
      name: level,
      lines: (paint) => renderFacts([[subject ?? 'all subjects', level]], paint),
    });
  },
});
