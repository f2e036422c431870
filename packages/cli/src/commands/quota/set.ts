/**
 * `jackdaw quota set`: sets quotas for a user, a client id or an IP address.
 */
import { changeQuotas } from '../../access/alter-quotas.ts';
import { expectEntity, expectApplicableQuota, parseQuotaType, parseQuotaValue, withEntity } from '../../access/quota-args.ts';
import { defineCommand } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { parsePairs } from '../../input/quantities.ts';

export const command = defineCommand({
  build: (yargs) =>
    withEntity(yargs).positional('limits', {
      type: 'string',
      array: true,
      describe: 'produce=10MB, consume=10MB, request=50%, changes=5 or connections=20; all except request are per second',
    }),
  run: async (args, context) => {
    const pairs = parsePairs(args.limits ?? [], 'quota set');
    if (pairs.size === 0) throw new UsageError('no quota specified', 'for example produce=10MB consume=20MB');
    const entity = expectEntity(args);
    const values = Array.from(pairs, ([given, value]) => {
      const type = parseQuotaType(given);
      expectApplicableQuota(type.word, entity);
      return [type.key, parseQuotaValue(type, value)] as const;
    });
    await changeQuotas(context, entity, Object.fromEntries(values));
  },
});
