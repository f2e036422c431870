/**
 * Checks the names of a request's query parameters. A likely typo is rejected. Other unknown names are ignored, because newer
 * clients and proxies add their own.
 */
import { typoFinder } from '@jackdaw/base';
import { badRequest, expectSingleValues } from '@jackdaw/http';

/** The parameters of this registry and of Confluent's, on any route. */
const knownNames: ReadonlySet<string> = new Set([
  'aliases',
  'associationType',
  'cascadeLifecycle',
  'context',
  'contextPrefix',
  'defaultToGlobal',
  'deleted',
  'deletedAsNegative',
  'deletedOnly',
  'dryRun',
  'fetchMaxId',
  'findTags',
  'force',
  'format',
  'includeSchemas',
  'key',
  'latestOnly',
  'lifecycle',
  'limit',
  'normalize',
  'offset',
  'permanent',
  'recursive',
  'referenceFormat',
  'resourceType',
  'ruleType',
  'subject',
  'subjectPrefix',
  'useTopicContext',
  'value',
  'verbose',
  'withReferences',
]);

/** Confluent's Python client sends some names in snake case, such as `deleted_only` and `reference_format`. */
const bySnakeCase = new Map(
  Array.from(knownNames, (name) => [name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`), name]),
);
const findTypo = typoFinder(knownNames);

/** Returns the parameters under their standard names. Throws if one is misspelled or has two values. */
export function checkedQuery(given: URLSearchParams): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, value] of given) query.append(bySnakeCase.get(name) ?? name, value);
  const typo = findTypo(query.keys());
  if (typo !== null) throw badRequest(`unknown query parameter ${typo.name}; did you mean ${typo.intended}?`);
  expectSingleValues(query, ['key', 'value']);
  return query;
}

/** Rejects a write that names its target in the query. Ignoring the parameter would apply the write to a wider scope. */
export function expectTargetInPath(query: URLSearchParams): void {
  const name = ['subject', 'context', 'version'].find((one) => query.has(one));
  if (name !== undefined) throw badRequest(`this request takes no query parameter ${name}; put the ${name} into the path`);
}
