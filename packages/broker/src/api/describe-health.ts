/**
 * DescribeHealth v0, which is Jackdaw-specific: this broker's health report. Any client may ask which broker it has reached. The
 * rest needs DESCRIBE on the cluster, and a topic or a group is named only to a user who may describe it.
 */
import { apis, clusterResourceName, ErrorCode, type DescribeHealthResponse } from '@jackdaw/protocol';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { describeCluster } from './shared/authorized-operations.ts';

const describeTopic = to('DESCRIBE', 'TOPIC');
const describeGroup = to('DESCRIBE', 'GROUP');

const empty: DescribeHealthResponse = {
  throttleTimeMs: 0,
  errorCode: ErrorCode.NONE,
  clusterId: '',
  nodeId: -1,
  appliedIndex: -1,
  isAuthorized: false,
  wallClockMs: -1,
  connectionLimit: '',
  directories: [],
  slowestLogDir: '',
  fsyncMs: 0,
  loopBusyPercent: 0,
  cpuLimitMillicores: 0,
  cpuThrottledPercent: 0,
  cpuDelayMs: 0,
  handoverMs: 0,
  handoverTimeoutMs: 0,
  laggingReplicas: [],
  symptoms: [],
  peers: [],
  sharedAddresses: [],
  damage: [],
  foreignStoreObject: '',
  hasTier: false,
  tierFaults: [],
  tierGaps: [],
  droppedLogLines: 0,
  lastLogDropMs: 0,
  missingDisks: [],
  requiredSettings: [],
  configMismatches: [],
  ignoredConfigs: [],
  openDirectories: [],
};

export const describeHealthHandler = defineHandler({
  api: apis.describeHealth,
  access: ({ checkedByHandler }) => checkedByHandler(describeCluster, describeTopic, describeGroup),
  handle: async (broker, { wantsAddressCheck, wantsDirectoryCheck }, { access }) => {
    if (!access.wouldAllow(describeCluster, clusterResourceName)) {
      return { ...empty, clusterId: broker.clusterId(), nodeId: broker.nodeId };
    }
    const addresses = wantsAddressCheck ? await broker.health.checkAddresses() : {};
    const openDirectories = wantsDirectoryCheck ? await broker.health.findOpenDirectories() : [];
    const report = broker.health.report(
      (topic) => access.wouldAllow(describeTopic, topic),
      (group) => access.wouldAllow(describeGroup, group),
    );
    return { ...empty, ...report, ...addresses, openDirectories };
  },
  errorResponse: (_request, { errorCode }) => ({ ...empty, errorCode }),
});
