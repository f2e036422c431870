/**
 * Checks changes of client metrics subscriptions before they are forwarded to the controller: the syntax of their regular
 * expressions, and the number of subscriptions. The controller validates everything else.
 */
import { apiError, configResourceTypes, parseClientMatch, type ApiError } from '@jackdaw/metadata';
import { compileMatch, maxSubscriptions } from '../subscriptions.ts';
import { tooManyPatternsMessage } from '../../../runtime/time/pattern-scheduler.ts';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import type { AlteredResource } from '../../../api/shared/config-alterations.ts';
import type { RequestContext } from '../../../api/dispatch/handler.ts';

interface ChangedResource extends AlteredResource {
  readonly configs: readonly { readonly name: string; readonly value: string | null; readonly configOperation?: number }[];
}

type Errors = ReadonlyMap<ChangedResource, ApiError>;

/** SET and APPEND. AlterConfigs has no operations, and always sets. */
const addingOperations: ReadonlySet<number | undefined> = new Set([undefined, 0, 2]);

/** Returns the errors of the subscriptions among `resources`. */
export async function checkSubscriptionChanges(
  broker: BrokerServices,
  resources: readonly ChangedResource[],
  { connection }: RequestContext,
): Promise<Errors> {
  const changed = resources.filter(({ resourceType }) => resourceType === configResourceTypes.clientMetrics);
  if (changed.length === 0) return new Map();
  const isCancelled = (): boolean => connection.isClosed;
  const outcome = await broker.patterns.run(check(broker, changed), { owner: connection.owner, isCancelled });
  if (outcome.kind === 'done') return outcome.value;
  return new Map(changed.map((resource) => [resource, apiError('THROTTLING_QUOTA_EXCEEDED', tooManyPatternsMessage)]));
}

function* check(broker: BrokerServices, changed: readonly ChangedResource[]): Generator<void, Errors> {
  const errors = new Map<ChangedResource, ApiError>();
  let count = broker.features.telemetry.subscriptionCount;
  for (const resource of changed) {
    const added = resource.configs.filter(({ configOperation }) => addingOperations.has(configOperation));
    const isNew = added.length > 0 && broker.image().overridesOf(resource.resourceType, resource.resourceName).size === 0;
    if (isNew && count >= maxSubscriptions) {
      const message = `The limit of ${maxSubscriptions} client metrics subscriptions is reached: delete or merge some.`;
      errors.set(resource, apiError('POLICY_VIOLATION', message));
      continue;
    }
    const match = parseClientMatch(added.find(({ name }) => name === 'match')?.value ?? '');
    const compiled = typeof match === 'string' ? match : compileMatch(match);
    if (typeof compiled === 'string') errors.set(resource, apiError('INVALID_CONFIG', compiled));
    else if (isNew) count++;
    yield;
  }
  return errors;
}
