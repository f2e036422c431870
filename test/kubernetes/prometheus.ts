/** Stands in for the Prometheus Operator: scrapes a broker with the login that the release's ServiceMonitor refers to. */
import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import type { Release } from './release.ts';

/** The values that create the ServiceMonitor. */
export const monitoring = { metrics: { serviceMonitor: { enabled: true } } };

interface SecretKey {
  readonly name: string;
  readonly key: string;
}

interface ScrapeOptions {
  /** `user:password` */
  readonly login?: string;
  /** The CA certificate, if the admin port uses TLS. */
  readonly authority?: string;
  readonly path?: string;
}

/** Makes Kubernetes accept ServiceMonitors. */
export async function installServiceMonitorKind(release: Release): Promise<void> {
  const name = 'servicemonitors.monitoring.coreos.com';
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const spec = {
    group: 'monitoring.coreos.com',
    scope: 'Namespaced',
    names: { kind: 'ServiceMonitor', plural: 'servicemonitors' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  };
  const kind = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };
  await release.apply(JSON.stringify({ ...kind, metadata: { name }, spec }));
  await release.kubectl('wait', `crd/${name}`, '--for=condition=Established');
}

export async function scrapeLogin(release: Release): Promise<string> {
  const basicAuth = await release.kubectl('get', 'servicemonitor', release.name, '-o', 'jsonpath={.spec.endpoints[0].basicAuth}');
  const { username, password } = JSON.parse(basicAuth) as Record<'username' | 'password', SecretKey>;
  return `${await release.secretValue(username.name, username.key)}:${await release.secretValue(password.name, password.key)}`;
}

export async function scrape(
  release: Release,
  { login, authority, path = '/metrics' }: ScrapeOptions,
): Promise<{ status: number | undefined; body: string }> {
  // Prometheus connects to a pod's address, and checks the certificate against the service's name.
  const host = await release.kubectl('get', 'pod', `${release.name}-0`, '-o', 'jsonpath={.status.podIP}');
  const options = { host, port: 9644, path, auth: login ?? null, agent: false };
  const request =
    authority === undefined ? http.get(options) : https.get({ ...options, ca: authority, servername: release.host });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return { status: response.statusCode, body: await text(response) };
}
