/**
 * Handles requests from other brokers: writing transaction markers, adding partitions to transactions, and storing share group
 * state and dead-letter records. It also serves end offsets, group descriptions, what mirrors need, counts of pending
 * scheduled records, what lag measurement and backups need, and requests for the leader of `_schemas`.
 */
import { produceForBroker } from '../00-produce.ts';
import { listOffsets } from '../02-list-offsets.ts';
import { commitForBroker } from '../08-offset-commit.ts';
import { fetchOffsetsForBroker } from '../09-offset-fetch.ts';
import { describeGroupsForBroker } from '../15-describe-groups.ts';
import { addPartitionsToTransactions } from '../24-add-partitions-to-txn.ts';
import type { BrokerServices } from './broker-services.ts';
import { fenceSchedules } from '../../features/schedule/api/schedule-leaders.ts';
import { alterShareOffsetsForBroker } from '../91-share-group-offsets.ts';
import { writeMarkers } from '../../core/transactions/write-markers.ts';
import { resumeDeadLetters } from '../../features/share/dead-letter-reminder.ts';
import {
  deleteStates,
  initializeStates,
  readStates,
  summarizeStates,
  writeStates,
} from '../../core/share-state/share-state-requests.ts';
import { measureOffsets } from '../../features/lag/measure-offsets.ts';
import { readSharePositions } from '../../features/lag/share-positions.ts';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { peerHandler, PeerService } from '../../core/peers/peer-service.ts';
import { listClassicConsumers } from '../../core/workarounds/moved-consumers.ts';

export function peerServiceOf(broker: BrokerServices, onError: (error: unknown, apiKey: number) => void): PeerService {
  const { writeTxnMarkers, addPartitionsToTxn } = peerApis;
  return new PeerService({
    clusterId: broker.clusterId,
    handlers: [
      peerHandler(writeTxnMarkers, (request) => writeMarkers(broker, request)),
      peerHandler(addPartitionsToTxn, (request) => addPartitionsToTransactions(broker, request, addPartitionsToTxn.apiVersion)),
      peerHandler(peerApis.listOffsets, (request) =>
        listOffsets(broker, request, { version: peerApis.listOffsets.apiVersion, delayedReader: null }),
      ),
      peerHandler(peerApis.initializeShareGroupState, (request) => initializeStates(broker.shareStates, request)),
      peerHandler(peerApis.readShareGroupState, (request) => readStates(broker.shareStates, request)),
      peerHandler(peerApis.writeShareGroupState, (request) => writeStates(broker.shareStates, request)),
      peerHandler(peerApis.deleteShareGroupState, (request) => deleteStates(broker.shareStates, request)),
      peerHandler(peerApis.readShareGroupStateSummary, (request) => summarizeStates(broker.shareStates, request)),
      peerHandler(peerApis.shareAcknowledge, (request) =>
        Promise.resolve(resumeDeadLetters(broker.features.shares.partitions, request)),
      ),
      peerHandler(peerApis.produce, (request) =>
        broker.features.backup.outsideCut(() => produceForBroker(broker, request, peerApis.produce.apiVersion)),
      ),
      peerHandler(peerApis.describeGroups, (request) =>
        describeGroupsForBroker(broker, request, peerApis.describeGroups.apiVersion),
      ),
      peerHandler(peerApis.readSchemaLog, (request) => broker.features.registry.readLog(request)),
      peerHandler(peerApis.forwardToRegistry, (request) => broker.features.registry.handleForwarded(request)),
      peerHandler(peerApis.offsetCommit, (request) => commitForBroker(broker, request, peerApis.offsetCommit.apiVersion)),
      peerHandler(peerApis.fenceSchedules, (request) => fenceSchedules(broker, request)),
      peerHandler(peerApis.describeMirrors, (request) => broker.features.mirrors.describe(request)),
      peerHandler(peerApis.offsetFetch, (request) => fetchOffsetsForBroker(broker, request, peerApis.offsetFetch.apiVersion)),
      peerHandler(peerApis.alterShareGroupOffsets, (request) =>
        alterShareOffsetsForBroker(broker, request, peerApis.alterShareGroupOffsets.apiVersion),
      ),
      peerHandler(peerApis.measureOffsets, (request) => measureOffsets(broker.features.lag.broker, request)),
      peerHandler(peerApis.readSharePositions, ({ groupIds }) => readSharePositions(broker.features.lag.broker, groupIds)),
      peerHandler(peerApis.reportOffsetJumps, ({ jumps, ...client }) => {
        for (const jump of jumps) broker.groups.jumps.add(jump, client, broker.clock.wallMs());
        return Promise.resolve({ errorCode: 0 });
      }),
      peerHandler(peerApis.cutBackup, (request) => broker.features.backup.cut(request)),
      peerHandler(peerApis.uploadBackup, (request) => broker.features.backup.upload(request)),
      peerHandler(peerApis.describeBackup, () => Promise.resolve(broker.features.backup.status())),
      peerHandler(peerApis.listClassicConsumers, ({ partitions }) => listClassicConsumers(broker, partitions)),
    ],
    onError,
  });
}
