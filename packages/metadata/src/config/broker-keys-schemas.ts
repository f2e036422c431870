/**
 * Broker configs for the HTTP API port, which serves the schema registry and other HTTP APIs. Names match Confluent Schema
 * Registry's where it has an equivalent.
 */

import { readKeyTable } from './key-table.ts';

const port = `
access.control.allow.methods list GET,POST,HEAD - ro low
  HTTP methods allowed in cross-origin (CORS) requests to the schema registry port.
access.control.allow.origin list '' - ro low
  Origins allowed to make cross-origin (CORS) requests to the schema registry port, such as https://app.example.com, or * for
  any. None by default.
schema.registry.group.id string schema-registry - ro low
  Group that other registries, such as Confluent's, use to elect the writer of _schemas. While this group has members, the
  built-in registry is read-only.
schema.registry.host string null - ro medium
  Address on which the schema registry listens. Defaults to the host of the first listener.
schema.registry.max.connections int 1000 >=1 cluster low
  Maximum number of connections to the schema registry port. Further connections are closed immediately.
schema.registry.names list '' - ro low
  Host names by which clients reach the schema registry port through a proxy or ingress, such as schemas.example.com. Only needed
  in a cluster without authentication.
schema.registry.port int -1 -1..65535 ro medium
  Port of the schema registry, usually 8081. 0 picks a free port, and -1 disables the registry.
`;

/** DescribeConfigs lists this config even if it is unset, because clients find the registry's effective protocol there. */
const protocol = `
schema.registry.security.protocol string null {PLAINTEXT,SSL} ro medium
  SSL serves the schema registry over HTTPS, using the certificates in listener.name.schema.registry.ssl.* or ssl.*. If unset, a
  port that takes passwords or tokens from other machines uses HTTPS if a client listener has TLS, with the same certificate.
`;

export const schemaBrokerKeys = [
  ...readKeyTable(port, { status: 'honoured', isDynamicOnly: true }),
  ...readKeyTable(protocol, { status: 'honoured' }),
];
