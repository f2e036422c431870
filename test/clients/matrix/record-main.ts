/**
 * Records the requests by which the broker recognizes a client library (`recordings.ts`).
 *
 *   node dist/test/clients/matrix/record-main.js franz-go 1.19.5
 *   node dist/test/clients/matrix/record-main.js kcat 1.7.1 sh -c 'kcat -L -b $BOOTSTRAP'
 *
 * Without a command, it runs the matrix's driver. The version need not be in the matrix.
 */
import { startCluster } from '@jackdaw/testing';
import { saveRecording } from './recordings.ts';
import { captureRequests } from './request-tap.ts';
import { runProgram } from './run-program.ts';
import { clients } from './table.ts';
import { tryClient } from './try-client.ts';

const [name, version, file, ...args] = process.argv.slice(2);
const client = clients.find((one) => one.name === name);
if (version === undefined || (client === undefined && file === undefined)) {
  console.error('usage: record-main.js CLIENT VERSION [COMMAND…]; a client that is not in the matrix needs the command');
  process.exit(2);
}

const cluster = await startCluster({ brokers: 3, config: { 'group.initial.rebalance.delay.ms': '0' } });
const { bootstrapServers } = cluster;
const connections = await captureRequests(bootstrapServers, async () => {
  if (file !== undefined) console.log(await runProgram(file, args, { env: { BOOTSTRAP: bootstrapServers }, silenceMs: 60_000 }));
  else if (client !== undefined) {
    const features = client.features.filter((feature) => feature.name === 'records' || feature.name === 'groups');
    console.log(await tryClient({ client, version, bootstrapServers, env: {}, features }));
  }
});
await cluster.stop();
saveRecording(`${name} ${version}`, connections);
