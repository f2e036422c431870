/** The broker configs of tiered storage. The store itself is configured with `jackdaw.store.*`. */

import { readKeyTable } from './key-table.ts';

const table = `
log.local.retention.bytes long -2 >=-2 cluster medium
  Default for the topic config local.retention.bytes.
log.local.retention.ms long -2 >=-2 cluster medium
  Default for the topic config local.retention.ms.
log.remote.copy.lag.bytes long -1 >=-1 cluster medium
  Default for the topic config remote.copy.lag.bytes.
log.remote.copy.lag.ms long 0 >=-1 cluster medium
  Default for the topic config remote.copy.lag.ms.
remote.fetch.max.wait.ms int 500 >=1 cluster medium
  How long a fetch waits for records from the object store, if the consumer's fetch.max.wait.ms is shorter. The download
  continues after the fetch has returned.
remote.list.offsets.request.timeout.ms long 30000 >=1 cluster medium
  How long a search by timestamp waits for the object store, unless the request has a timeout of its own.
remote.log.manager.copy.max.bytes.per.second long 9223372036854775807 >=1 cluster medium
  Maximum average rate at which a broker uploads records to the object store.
remote.log.manager.fetch.max.bytes.per.second long 9223372036854775807 >=1 cluster medium
  Maximum average rate at which a broker downloads records from the object store.
remote.log.manager.task.interval.ms long 30000 >=1 ro low
  How often a broker uploads the records of tiered topics and applies their retention.
remote.log.storage.system.enable boolean false - ro medium
  Whether this broker supports tiered topics. It also needs jackdaw.store.url. Nodes that are only controllers need neither.
`;

export const tierBrokerKeys = readKeyTable(table, { status: 'honoured' });
