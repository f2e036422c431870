/**
 * `jackdaw quota list`: lists the quotas of users, client ids and IP addresses.
 */
import { listQuotas } from '@jackdaw/client';
import { quotaListing } from '../../access/quota-listing.ts';
import { entityOf, withEntity } from '../../access/quota-args.ts';
import { defineCommand } from '../../command.ts';

export const command = defineCommand({
  build: (yargs) => withEntity(yargs),
  run: async (args, context) => {
    const quotas = await listQuotas(await context.connect(), entityOf(args));
    await context.out.listing(quotaListing(quotas, 'no quotas are set'));
  },
});
