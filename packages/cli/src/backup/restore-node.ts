/** `jackdaw restore` without `--topic`: fills this node's empty data directories from a restore point. */
import type { BrokerConfig, MissingRecords, OpenPoint, RestorePlan } from '@jackdaw/broker';
import { int32Max } from '@jackdaw/protocol';
import { fromBroker } from '../broker-package.ts';
import type { Context } from '../command.ts';
import { formatBytes, parseInteger } from '../input/quantities.ts';
import { renderFacts } from '../output/table.ts';
import { consoleKeys, loadServerConfig, type ServerArgs } from '../server-config.ts';
import { explainStart } from '../server/explain-failure.ts';
import { expectMounted } from '../server/known-volumes.ts';
import { expectOwner } from '../server/offline-command.ts';
import { pointDataOf, pointFactsOf, withPoint, type PointArgs } from './backup-source.ts';
import { byteProgress } from './byte-progress.ts';
import { warnOfMissing } from './missing-records.ts';
import { warnOfDefaults, warnOfExpiry } from './retention-check.ts';

export interface NodeRestoreArgs extends ServerArgs, PointArgs {
  readonly 'broker-ids': string | undefined;
  readonly 'without-tier': boolean;
  readonly 'skip-damaged': boolean;
  readonly 'dry-run': boolean;
}

export async function restoreNode(args: NodeRestoreArgs, context: Context): Promise<void> {
  const { out } = context;
  const brokerIds = args['broker-ids']
    ?.split(',')
    .map((id) => parseInteger(id.trim(), '--broker-ids', { min: 0, max: int32Max }));
  const { config } = await loadServerConfig(args, context, { ignoredKeys: consoleKeys });
  expectMounted(config, context.env);
  for (const directory of [...config.logDirs, config.metadataLogDir]) expectOwner(directory);
  const [platform, prepareRestore] = [await fromBroker('systemPlatform'), await fromBroker('prepareRestore')];
  const options = { brokerIds: brokerIds ?? null, keepsTier: !args['without-tier'], skipsDamaged: args['skip-damaged'] };
  const restorePoint = async (point: OpenPoint): Promise<void> => {
    const restore = prepareRestore(config, platform, point, options);
    const { plan, retention } = restore;
    // Machine-readable output is a single document that must include the missing records. Print the plan after the restore in
    // that case, once they are known.
    const isPlanLast = options.skipsDamaged && !args['dry-run'] && !out.isHumanReadable;
    if (!isPlanLast) await showPlan(context, config, point, plan);
    if (args['dry-run']) {
      await retention.sampleRecords();
      warnOfExpiry(out, retention.expiredTopics);
      warnOfDefaults(out, retention.topicsByDefault);
      return out.note('nothing was changed');
    }
    const missing = await restore.run(byteProgress(out, 'restored', plan.sizeBytes));
    if (isPlanLast) await showPlan(context, config, point, plan, missing);
    warnOfMissing(out, missing);
    warnOfExpiry(out, retention.expiredTopics);
    warnOfDefaults(out, retention.topicsByDefault);
    const restored = missing.length === 0 ? 'restored' : `restored without ${missing.length} range(s) of records`;
    const same = `${plan.sameOptions}${options.skipsDamaged ? ' --skip-damaged' : ''}`;
    out.note(`node ${config.nodeId} is ${restored}. Restore every other node with ${same}`);
    out.note(`Then set cluster.id=${plan.clusterId} in the configuration of all nodes, and start them`);
    out.note('Delete the state directories of Kafka Streams applications before you restart them, or their results may be wrong');
  };
  await withPoint(args, context, restorePoint, { asksCluster: false, needsZone: true }).catch((error: unknown) => {
    throw explainStart(error, config);
  });
}

async function showPlan(
  { out }: Context,
  { nodeId, logDirs }: BrokerConfig,
  point: OpenPoint,
  plan: RestorePlan,
  missing?: readonly MissingRecords[],
): Promise<void> {
  const { clusterId, brokerIds, replicas, sizeBytes, isVoter, reducedTopics } = plan;
  const facts: [name: string, value: string][] = [
    ...pointFactsOf(point),
    ['New cluster id', clusterId],
    ['Brokers', brokerIds.join(', ')],
    ['Node', `${nodeId}, ${isVoter ? 'a voter' : 'which gets the metadata from the voters'}`],
    ['Replicas', `${replicas.length}, with ${formatBytes(sizeBytes)}, in ${logDirs.join(', ')}`],
  ];
  await out.sheet({
    data: {
      ...pointDataOf(point),
      clusterId,
      brokerIds,
      nodeId,
      isVoter,
      replicas: replicas.length,
      sizeBytes,
      ...(missing && { missing }),
    },
    name: clusterId,
    lines: (paint) => renderFacts(facts, paint),
  });
  if (reducedTopics > 0)
    out.warn(`${reducedTopics} topic(s) get fewer replicas, because there are only ${brokerIds.length} broker(s)`);
}
