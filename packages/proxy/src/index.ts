/**
 * Sends outgoing HTTP requests directly or through the proxy that `jackdaw.http.proxy` names (docs/operate/proxy.md), and
 * describes their error responses.
 */
export { printableReason, reasonIn, secretsOf } from './error-reason.ts';
export { newAgent, openRequest, routeNoteOf } from './proxied-request.ts';
export { noProxy, parseProxySetting, proxyFor, proxyKey, type HttpProxy } from './proxy-setting.ts';
