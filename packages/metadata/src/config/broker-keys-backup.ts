/** The broker configs of continuous backup (docs/operate/backup.md). The store itself is configured with `jackdaw.store.*`. */

import { readKeyTable } from './key-table.ts';

const table = `
jackdaw.backup.enable boolean false - ro medium
  Whether the cluster backs itself up to the object store. Set it on every broker, with jackdaw.store.url and
  jackdaw.backup.encryption.key.
jackdaw.backup.encryption.key password null - ro medium
  Random text of at least 32 characters that encrypts the metadata in restore points. A restore is impossible without it.
jackdaw.backup.interval.ms int 60000 >=100 cluster medium
  How often the cluster makes a restore point.
jackdaw.backup.retention.ms long 604800000 >=1000 cluster medium
  The backup window: how far back the cluster can be restored. The newest restore point is never deleted.
jackdaw.backup.max.bytes.per.second long 9223372036854775807 >=1024 cluster low
  Maximum average rate at which each broker uploads records to the backup.
`;

/** The backup configs. Kafka does not have them, so DescribeConfigs lists them only if they are set. */
export const backupBrokerKeys = readKeyTable(table, { status: 'honoured', isDynamicOnly: true });
