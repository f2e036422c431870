/** Audit rules for config changes. */
import {
  brokerKeyNamed,
  configKeyFor,
  configResourceTypes,
  describedOverrides,
  replacingChanges,
  type MetadataRecord,
} from '@jackdaw/metadata';
import { apis, type AlterConfigsResponseDraft, type AuditChange } from '@jackdaw/protocol';
import { auditRule, change, hidden, item, type AuditItem, type ItemResult } from './audit-rule.ts';

interface Resource {
  readonly resourceType: number;
  readonly resourceName: string;
}

const typeNames = new Map<number, string>([
  [configResourceTypes.topic, 'topic'],
  [configResourceTypes.broker, 'broker'],
  [configResourceTypes.brokerLogger, 'broker'],
  [configResourceTypes.clientMetrics, 'client-metrics'],
  [configResourceTypes.group, 'group'],
  [configResourceTypes.mirror, 'mirror'],
]);

const deleteOperation = 1;
const listOperations = new Map([
  [2, 'append'],
  [3, 'subtract'],
]);

export const configRules = [
  auditRule(apis.alterConfigs, {
    *items({ resources }, { image }) {
      // The broker rejects a repeated resource. Listing its overrides each time would multiply the request's size.
      const seen = new Set<string>();
      for (const resource of resources) {
        if (seen.has(keyOf(resource))) continue;
        seen.add(keyOf(resource));
        const before = describedOverrides(image(), resource.resourceType, resource.resourceName);
        const after = replacingChanges(image(), resource);
        const changes = ('errorCode' in after ? [] : [...after]).map(([name, value]) =>
          configChange(resource.resourceType, name, before.get(name) ?? null, value),
        );
        yield itemOf(resource, changes);
      }
    },
    results,
    writesOf,
  }),
  auditRule(apis.incrementalAlterConfigs, {
    *items({ resources }, { image, loggers }) {
      for (const resource of resources) {
        const { resourceType, resourceName, configs } = resource;
        const before = describedOverrides(image(), resourceType, resourceName);
        const changes = configs.map(({ name, value, configOperation }) => {
          const after = configOperation === deleteOperation ? null : value;
          if (resourceType === configResourceTypes.brokerLogger) return change(`logger ${name}`, loggers.levelOf(name), after);
          const described = configChange(resourceType, name, before.get(name) ?? null, after);
          const operation = listOperations.get(configOperation);
          return operation === undefined ? described : { ...described, name: `${name} (${operation})` };
        });
        yield itemOf(resource, changes);
      }
    },
    results,
    writesOf,
  }),
];

/** Hides passwords, credentials in URLs, and the values of unknown keys, which may be misspelled password keys. */
export function configChange(resourceType: number, name: string, before: string | null, after: string | null): AuditChange {
  const key = resourceType === configResourceTypes.broker ? brokerKeyNamed(name) : configKeyFor(resourceType, name);
  const redact = (value: string | null): string | null =>
    value && (key?.sensitive === false ? value.replaceAll(/:\/\/[^/\s]*@/g, `://${hidden}@`) : hidden);
  return change(name, redact(before), redact(after));
}

function writesOf(record: MetadataRecord): AuditItem | null {
  if (record.type === 'config') return itemOf(record, [configChange(record.resourceType, record.name, null, record.value)]);
  if (record.type !== 'mirror') return null;
  const resourceType = configResourceTypes.mirror;
  const changes = record.configs.map(({ name, value }) => configChange(resourceType, name, null, value));
  return itemOf({ resourceType, resourceName: record.name }, changes);
}

function itemOf(resource: Resource, changes: readonly AuditChange[]): AuditItem {
  return item(typeNames.get(resource.resourceType) ?? 'unknown', resource.resourceName || '<default>', changes, keyOf(resource));
}

function* results({ responses }: AlterConfigsResponseDraft): Generator<ItemResult> {
  for (const response of responses) yield { key: keyOf(response), errorCode: response.errorCode };
}

function keyOf({ resourceType, resourceName }: Resource): string {
  return `${resourceType} ${resourceName}`;
}
