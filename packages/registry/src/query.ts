/**
 * Checks the names of a request's query parameters. A likely typo is rejected. Other unknown names are ignored, because newer
 * clients and proxies add their own.
 */
import { typoFinder } from '@jackdaw/base';
import { badRequest, expectSingleValues } from '@jackdaw/http';
import { isEmpty, objectOrNull } from '@jackdaw/schemas';
import type { Call } from './call.ts';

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
const singleValued = [...knownNames].filter((name) => name !== 'key' && name !== 'value');
const findTypo = typoFinder(knownNames);

/** Returns the parameters under their standard names. Throws if one is misspelled or has two values. */
export function checkedQuery(given: URLSearchParams): URLSearchParams {
  const query = new URLSearchParams();
  for (const [name, value] of given) query.append(bySnakeCase.get(name) ?? name, value);
  // Look for typos only among parameters that are neither empty nor `false`. Ignoring a parameter that is turned off is harmless.
  const typo = findTypo([...query].filter(([, value]) => !/^(false)?$/i.test(value)).map(([name]) => name));
  if (typo !== null) throw badRequest(`unknown query parameter ${typo.name}; did you mean ${typo.intended}?`);
  expectSingleValues(query, singleValued);
  return query;
}

/**
 * Rejects a write whose query or body names a subject, context or version that differs from the one in its path. Only the path
 * selects the target, so the write could otherwise affect more than the client meant, such as the global config instead of one
 * subject's.
 */
export function expectTargetInPath({ query, body, parameters, context }: Call): void {
  const inPath: Readonly<Record<string, string>> = { context, ...parameters };
  for (const name of ['subject', 'context', 'version']) {
    const inBody = name === 'version' ? null : objectOrNull(body)?.[name];
    const other = [...query.getAll(name), inBody].find((value) => !isEmpty(value) && value !== inPath[name]);
    if (other !== undefined) throw badRequest(`the request names a ${name} that is not in its path; put it into the path`);
  }
}
