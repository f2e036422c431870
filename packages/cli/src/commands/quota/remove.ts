/**
 * `jackdaw quota remove`: removes the named quotas of an entity, or all of them.
 */
import { listQuotas } from '@jackdaw/client';
import { changeQuotas } from '../../access/alter-quotas.ts';
import { expectEntity, parseQuotaType, withEntity } from '../../access/quota-args.ts';
import { defineCommand } from '../../command.ts';
import { CommandError } from '../../failure.ts';

export const command = defineCommand({
  build: (yargs) =>
    withEntity(yargs).positional('limits', {
      type: 'string',
      array: true,
      describe: 'produce, consume, request, changes, connections; default all',
    }),
  run: async (args, context) => {
    const entity = expectEntity(args);
    const named = (args.limits ?? []).map((word) => parseQuotaType(word).key);
    const quotas = await listQuotas(await context.connect(), entity);
    const own = quotas.find((one) => Object.keys(one.entity).length === Object.keys(entity).length);
    const keys = Object.keys(own?.values ?? {}).filter((key) => named.length === 0 || named.includes(key));
    if (keys.length === 0)
      throw new CommandError('RESOURCE_NOT_FOUND', 'no matching quota', {
        hint: 'see `jackdaw quota list`',
      });
    await changeQuotas(context, entity, Object.fromEntries(keys.map((key) => [key, null])));
  },
});
