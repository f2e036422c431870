/** Checks the config changes that enable or disable scheduling for a topic, so that they strand no acknowledged record. */
import { configResourceTypes, noError, scheduledTopicOf } from '@jackdaw/metadata';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import type { AlterationResult, AlteredResource } from '../../../api/shared/config-alterations.ts';
import { Disabling } from './schedule-disabling.ts';
import { Enabling } from './schedule-enabling.ts';
import { isScheduling, overridesOf, type Overrides } from './schedule-leaders.ts';

export interface ConfigForwarding<R extends AlteredResource> {
  /** Returns a topic's overrides as they would be after the change. */
  readonly overridesAfter: (resource: R, before: Overrides) => Overrides;
  readonly validateOnly: boolean;
  /** Sends resources to the controller, and returns their results in the same order. */
  readonly forward: (resources: readonly R[]) => Promise<readonly AlterationResult[]>;
}

/** Forwards the resources to the controller, except for those that would strand pending records. */
export async function forwardUnlessRecordsPending<R extends AlteredResource>(
  broker: BrokerServices,
  resources: readonly R[],
  { overridesAfter, validateOnly, forward }: ConfigForwarding<R>,
): Promise<readonly AlterationResult[]> {
  const checks = resources.map((resource) => {
    if (resource.resourceType !== configResourceTypes.topic) return null;
    const before = overridesOf(broker.image(), resource.resourceName);
    const after = overridesAfter(resource, before);
    if (isScheduling(before) && !isScheduling(after)) return new Disabling(broker, resource.resourceName);
    // Promoting a mirrored schedule topic enables nothing, because its records were copied with their schedules.
    return scheduledTopicOf(before) === null && isScheduling(after) ? new Enabling(broker, resource.resourceName) : null;
  });
  if (checks.every((check) => check === null)) return await forward(resources);

  const errors = await Promise.all(checks.map(async (check) => (await check?.prepare(validateOnly)) ?? null));
  const allowed = resources.filter((_, index) => errors[index] === null);
  // If this call fails, the change may still be committed, so the fences stay until they expire.
  const forwarded = allowed.length === 0 ? [] : [...(await forward(allowed))];
  const results = errors.map((error) => error ?? forwarded.shift() ?? noError);
  return await Promise.all(results.map(async (result, index) => (await checks[index]?.finish(result)) ?? result));
}
