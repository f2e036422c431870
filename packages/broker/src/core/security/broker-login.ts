/**
 * Keeps the controller listener from being a way around the clients' logins and ACLs. Any process that it admits can join as a
 * broker, is given replicas, and can serve their records to anyone.
 *
 * If a cluster requires a login and that listener is open, a lone broker runs but admits no other node, and a node of a larger
 * cluster does not start. A controller-only node has no client listeners, so it learns from its brokers' registrations what they
 * require.
 */
import { abridged, type NodeId } from '@jackdaw/base';
import type { BrokerFeature } from '@jackdaw/metadata';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { isLoopbackHost } from '../../runtime/config/endpoints.ts';
import { requiresLogin } from './client-login.ts';
import { brokerMechanismsOf, findBrokerLogin, passwordPlaceholder, trustedNetworkKey } from './link-settings.ts';
import { ListenerSettings } from './listener-settings.ts';

export type LinkConfig = Pick<BrokerConfig, 'view' | 'listeners' | 'controllerListener' | 'linkProtection'>;

interface Registration {
  readonly features: readonly Pick<BrokerFeature, 'name'>[];
}

/** Registered by a broker whose clients must log in. Like the other capabilities, it is never finalized. */
const clientLoginCapability: BrokerFeature = { name: 'jackdaw.login', minSupportedVersion: 0, maxSupportedVersion: 1 };
/** Registered by such a broker if only the loopback address protects its links. */
const loopbackCapability: BrokerFeature = { name: 'jackdaw.loopback', minSupportedVersion: 0, maxSupportedVersion: 1 };

const maxNamedNodes = 10;

export class OpenControllerListenerError extends Error {
  override readonly name = 'OpenControllerListenerError';
  readonly remedy: string;

  /** `otherNodes` are the members of the cluster that the node's own config does not show. */
  constructor(config: LinkConfig, otherNodes: readonly NodeId[] = []) {
    const others = abridged(otherNodes.map(String), maxNamedNodes);
    super(openListenerProblem(config) + (otherNodes.length === 0 ? '' : `. The cluster's other nodes are: ${others}`));
    this.remedy = brokerLoginRemedy(config);
  }
}

/** True if other machines can join through the controller listener without a login, and the operator has not allowed that. */
export function isControllerListenerOpen(config: LinkConfig): boolean {
  return hasUnprotectedLinks(config) && !isLoopbackHost(config.controllerListener.host);
}

/** True if the node may run only by itself. */
export function lacksBrokerLogin(config: LinkConfig): boolean {
  return isControllerListenerOpen(config) && requiresLogin(config);
}

/** Returns the capabilities that a broker adds to its registration. */
export function loginCapabilities(config: LinkConfig): BrokerFeature[] {
  if (!requiresLogin(config)) return [];
  return hasUnprotectedLinks(config) ? [clientLoginCapability, loopbackCapability] : [clientLoginCapability];
}

export function requiresClientLogin({ features }: Registration): boolean {
  return features.some(({ name }) => name === clientLoginCapability.name);
}

/** True if the broker must not be a member of a cluster that has an open controller listener. */
export function reliesOnLoopback({ features }: Registration): boolean {
  return features.some(({ name }) => name === loopbackCapability.name);
}

/** Returns why a controller with this config must not register the broker, or null. */
export function registrationProblem(config: LinkConfig, broker: Registration): string | null {
  if (config.listeners.length > 0 || !reliesOnLoopback(broker) || !isControllerListenerOpen(config)) return null;
  return `${openListenerProblem(config)}; bind that listener of the controllers to localhost. Or, ${brokerLoginRemedy(config)}`;
}

export function openListenerProblem({ controllerListener: { name, port } }: LinkConfig): string {
  return (
    `clients must log in, but any machine that reaches the listener ${name} on port ${port} could join as a broker without a ` +
    'login, and read all data'
  );
}

/** Returns the lines that secure the links with a password, which needs no certificates, and how to roll them out. */
export function brokerLoginRemedy(config: LinkConfig): string {
  const { view, controllerListener } = config;
  const { name } = controllerListener;
  const map = view.isSet('listener.security.protocol.map') ? (view.string('listener.security.protocol.map') ?? '') : '';
  const others = (map.match(/[^,\s]+/g) ?? []).filter((entry) => !entry.toUpperCase().startsWith(`${name}:`));
  return (
    `on every node, set listener.security.protocol.map=${[...others, `${name}:SASL_PLAINTEXT`].join(',')} ` +
    `${loginLine(new ListenerSettings(view, name))} To use certificates instead, map ${name} to SSL. ` +
    'A running cluster needs two rolling restarts: the first with these settings and jackdaw.plaintext.brokers.allowed=true, ' +
    `and the second without that key. If only brokers can reach the port, you can set ${trustedNetworkKey}=true instead ` +
    '(docs/operate/security.md#inter-broker-security)'
  );
}

function loginLine(settings: ListenerSettings): string {
  const login = findBrokerLogin(settings);
  if (login !== null) {
    return `(the brokers then use the login of "${login.username}" in their JAAS config, so no client may know its password).`;
  }
  const [mechanism = 'PLAIN'] = brokerMechanismsOf(settings);
  const module = mechanism.startsWith('SCRAM') ? 'scram.ScramLoginModule' : 'plain.PlainLoginModule';
  return (
    `and listener.name.${settings.listener.toLowerCase()}.${mechanism.toLowerCase()}.sasl.jaas.config=` +
    `org.apache.kafka.common.security.${module} required username="broker" password="${passwordPlaceholder}";`
  );
}

function hasUnprotectedLinks({ view, linkProtection }: LinkConfig): boolean {
  return linkProtection === 'none' && !view.boolean(trustedNetworkKey);
}
