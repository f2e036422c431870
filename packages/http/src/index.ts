/**
 * Infrastructure shared by a broker's HTTP applications. Each application provides its own routes and authorization.
 */
export { BodyBuffer, bodyTimeoutMs, chunksOf, expectIdentityEncoding, readBody } from './body.ts';
export type { BrokerState, ClusterState, PartitionState, TopicState } from './cluster-state.ts';
export { openEventStream, writeAndDrain, writeCostOf, type EventStream } from './event-stream.ts';
export {
  expectNoDryRun,
  expectNoMisuse,
  expectOnly,
  expectSingleValues,
  fieldsOf,
  isOn,
  optionalText,
  optionalWhole,
  secretOf,
  textOf,
  textsOf,
  wholeIn,
  wholeOf,
  wholesOf,
  type Fields,
  type Range,
} from './fields.ts';
export { expectOwnHost, expectOwnPage, isPrivateName, type NamedApplication, type OwnNames } from './guards.ts';
export { readJson, writeJson, writeJsonText } from './json.ts';
export { largeBatchBusy, LargeBatches } from './large-batches.ts';
export { expectListLength, pageOf, type Columns } from './listing.ts';
export { ApiError, badRequest, methodNotAllowed, notFound, problemOf, setErrorHeaders, unavailable } from './problem.ts';
export { onClosed, ownerOf, RequestScopes, type Exchange, type RequestScope } from './request-scope.ts';
export { decodedPart, findRoute, parametersIn, type Method, type RoutePattern } from './router.ts';
export { principalKey, UserClients, type ClientsHost, type HttpUser } from './user-clients.ts';
export { UserProducers } from './user-producers.ts';
