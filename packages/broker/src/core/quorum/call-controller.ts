/** Sends one request to the active controller, from a process that is not a member of the cluster. */
import type { Clock, Timers } from '@jackdaw/base';
import type { QuorumView } from '../../runtime/rpc/messages.ts';
import type { RpcNetwork } from '../../runtime/rpc/rpc-network.ts';
import { ControllerClient, type ControllerApi } from './controller-client.ts';

export interface ControllerTarget {
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly clusterId: string;
  /** The quorum as a ping has reported it. It must have a leader. */
  readonly view: QuorumView;
}

/** Rejects if the controller does not respond in time. */
export async function callController<RequestDraft, Response>(
  { rpc, timers, clock, clusterId, view }: ControllerTarget,
  api: ControllerApi<RequestDraft, Response>,
  request: RequestDraft,
  timeoutMs: number,
): Promise<Response> {
  const client = new ControllerClient({
    rpc,
    timers,
    clock,
    nodeId: -1,
    clusterId: () => clusterId,
    brokerEpoch: () => -1,
    controllerId: () => view.leaderId,
    voterAddresses: new Map(view.voters.map(({ nodeId, address }) => [nodeId, address])),
    onBroken: () => undefined,
    local: () => Promise.reject(new Error('this process has no controller')),
  });
  try {
    return await client.call(api, request, timeoutMs);
  } finally {
    client.close();
  }
}
