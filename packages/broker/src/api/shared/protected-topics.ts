/** Finds the parts of a request that would remove records of a protected topic (`jackdaw.protected`). */
import { Slices } from '@jackdaw/base';
import { configResourceTypes, TopicProtection, type ApiError, type MetadataImage } from '@jackdaw/metadata';
import type { AccessGuard } from '../../core/security/access-guard.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import { checkResource, type AlteredResource } from './config-alterations.ts';
import { describeTopic } from './described-groups.ts';
import { syncMetadata } from './metadata-sync.ts';
import { findNeededConfigs } from './needed-resources.ts';

/**
 * Returns an error for each item that topic protection rejects. This broker's metadata may lag behind a request that has just
 * turned protection off, so before it rejects anything, the broker catches up with the controller and checks again.
 */
export async function findProtected<Item>(
  broker: BrokerServices,
  items: readonly Item[],
  check: (protection: TopicProtection, item: Item) => ApiError | null,
): Promise<Map<Item, ApiError>> {
  const checkAll = async (): Promise<Map<Item, ApiError>> => {
    const protection = new TopicProtection(broker.image(), broker.config.view.layers.staticBroker);
    const slices = new Slices('topic protection', broker);
    const errors = new Map<Item, ApiError>();
    for (const item of items) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const error = check(protection, item);
      if (error !== null) errors.set(item, error);
    }
    return errors;
  };
  const errors = await checkAll();
  if (errors.size === 0) return errors;
  await syncMetadata(broker);
  return await checkAll();
}

/** Checks the resources of AlterConfigs or IncrementalAlterConfigs. Invalid resources are skipped, and rejected elsewhere. */
export async function checkProtectedConfigs<R extends AlteredResource>(
  broker: BrokerServices,
  access: AccessGuard,
  { resources, validateOnly }: { readonly resources: readonly R[]; readonly validateOnly: boolean },
  changesOf: (image: MetadataImage, resource: R) => ReadonlyMap<string, string | null> | ApiError,
): Promise<Map<R, ApiError>> {
  const mayDescribe = (topic: string): boolean => access.wouldAllow(describeTopic, topic);
  const validChangesOf: typeof changesOf = (image, resource) => checkResource(broker, resource) ?? changesOf(image, resource);
  const errors = await findProtected(broker, resources, (protection, resource) => {
    const changes = validChangesOf(broker.image(), resource);
    return 'errorCode' in changes ? null : protection.checkChange(resource, changes, mayDescribe);
  });
  // The deletion of a queue validates the removal of the group's configs while the queue still exists.
  const others = resources.filter((one) => !errors.has(one) && !(validateOnly && one.resourceType === configResourceTypes.group));
  return new Map([...errors, ...(await findNeededConfigs(broker, others, validChangesOf))]);
}
