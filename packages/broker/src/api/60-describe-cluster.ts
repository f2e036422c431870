/**
 * DescribeCluster v0–2: returns the cluster id, the controller and the brokers on the client's listener.
 *
 * Only the broker endpoint type is supported (KIP-919). Fenced brokers are included on request (v2, KIP-1073).
 * Jackdaw's CLI also asks for the brokers' machines and this broker's load, which need permission to describe the cluster.
 * Any client may ask whether ACLs hide a topic from it, which brokers are sidelined and whether a disk hangs.
 */
import { addressOf, type MetadataImage } from '@jackdaw/metadata';
import { apis, clusterResourceName, ErrorCode } from '@jackdaw/protocol';
import type { DescribeClusterResponseDraft } from '@jackdaw/protocol';
import { to, type AccessGuard } from '../core/security/access-guard.ts';
import { controllerFor } from './03-metadata.ts';
import { clusterOperations, describeCluster, noOperations } from './shared/authorized-operations.ts';
import { defineHandler } from './dispatch/handler.ts';

const describeTopic = to('DESCRIBE', 'TOPIC');
const endpointTypes = { broker: 1, controller: 2 } as const;

export const describeClusterHandler = defineHandler({
  api: apis.describeCluster,
  access: ({ checkedByHandler }) => checkedByHandler(describeCluster, describeTopic),
  handle: (broker, request, { connection, access }) => {
    const { endpointType } = request;
    if (endpointType === endpointTypes.controller) {
      const text = 'The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER';
      return failed(ErrorCode.MISMATCHED_ENDPOINT_TYPE, text);
    }
    if (endpointType !== endpointTypes.broker) {
      return failed(ErrorCode.UNSUPPORTED_ENDPOINT_TYPE, `Unsupported endpoint type ${endpointType}`);
    }
    const showsMachines = request.wantsMachines && access.wouldAllow(describeCluster, clusterResourceName);
    const showsLoad = request.wantsLoad && access.wouldAllow(describeCluster, clusterResourceName);
    const detailIfAllowed = (text: string): string => (access.wouldAllow(describeCluster, clusterResourceName) ? text : '');
    const stall = request.wantsDiskProbe ? broker.diskProbe.probe() : null;
    const brokers = [...broker.image().brokers.values()].flatMap((registration) => {
      const address = addressOf(registration, connection.listenerName);
      if (address === null || (registration.fenced && !request.includeFencedBrokers)) return [];
      const { fenced: isFenced, machine, instance } = registration;
      const sideline = request.wantsSidelines ? registration.sideline : null;
      const sidelineFields = sideline && {
        sidelineReason: sideline.reason,
        sidelineDetail: detailIfAllowed(sideline.detail),
        sidelinedSinceMs: sideline.sinceMs,
      };
      return [{ ...address, isFenced, ...(showsMachines && { machine, instance }), ...sidelineFields }];
    });
    const aliveIds = brokers.filter(({ isFenced }) => !isFenced).map(({ brokerId }) => brokerId);
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      endpointType,
      clusterId: broker.clusterId(),
      controllerId: controllerFor(broker, aliveIds),
      brokers,
      clusterAuthorizedOperations: request.includeClusterAuthorizedOperations ? clusterOperations(access) : noOperations,
      ...(showsLoad && broker.loopLoad()),
      ...(stall && { stalledMs: stall.stalledMs, stalledDirectory: detailIfAllowed(stall.stalledDirectory) }),
      hasHiddenTopics: request.wantsHiddenTopics && hasHiddenTopics(broker.image(), access),
    };
  },
  errorResponse: (_request, { errorCode, errorMessage }) => failed(errorCode, errorMessage),
});

function hasHiddenTopics(image: MetadataImage, access: AccessGuard): boolean {
  if (access.isOpen) return false;
  for (const name of image.topicIdsByName.keys()) if (!access.wouldAllow(describeTopic, name)) return true;
  return false;
}

function failed(errorCode: ErrorCode, errorMessage: string): DescribeClusterResponseDraft {
  return { throttleTimeMs: 0, errorCode, errorMessage, clusterId: '', brokers: [] };
}
