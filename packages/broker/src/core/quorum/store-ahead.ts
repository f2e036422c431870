/** Stops the cluster's writes to an object store that is ahead of its metadata (H12). The tier and the backup share this. */
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import { controllerApis } from './controller-apis.ts';
import type { ControllerClient } from './controller-client.ts';

const controllerTimeoutMs = 10_000;

/** Returns the reason why the cluster may not change the store, or null if it may. */
export function storeAheadProblem({ storeState: { foreignObject } }: MetadataImage): string | null {
  return foreignObject === null ? null : describe(foreignObject);
}

/** Records in the metadata that this cluster has not written an object, which stops all brokers. Always rejects. */
export async function failAsStoreIsAhead(controller: Pick<ControllerClient, 'call'>, foreignObject: string): Promise<never> {
  const response = await controller.call(controllerApis.reportStoreAhead, { foreignObject }, controllerTimeoutMs);
  if (response.errorCode === ErrorCode.NONE) throw new Error(describe(foreignObject));
  throw new Error(`the controller rejected ReportStoreAhead: ${response.errorMessage ?? errorName(response.errorCode)}`);
}

function describe(foreignObject: string): string {
  return (
    `the store is ahead of this cluster's metadata (${foreignObject}), so the cluster changes nothing there. If its disks were ` +
    'rolled back, and no other copy of it uses the store, run `jackdaw cluster claim-store`'
  );
}
