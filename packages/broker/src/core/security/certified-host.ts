/**
 * Replaces a default replication host that the node's certificate does not name. Its peers would reject it under that name
 * (rpc/checked-peers.ts) before the controller could try another (quorum/reachable-host.ts).
 */
import type { ConfigView } from '@jackdaw/metadata';
import type { NetworkConfig } from '../../runtime/config/network-config.ts';
import { isNamedFor } from '../../runtime/rpc/link-security.ts';
import { ListenerSettings } from './listener-settings.ts';
import { TlsContexts } from './tls-contexts.ts';
import { TlsSettingError } from './tls-identity.ts';

export function withCertifiedHost(view: ConfigView, nodeId: number, network: NetworkConfig): NetworkConfig {
  const { controllerListener, fallbackHosts, linkProtection, voters } = network;
  const { name, advertised } = controllerListener;
  if (linkProtection !== 'certificates' || advertised === null || fallbackHosts.length === 0) return network;
  const settings = new ListenerSettings(view, name);
  const isSoleVoter = voters.some(({ id }) => id === nodeId);
  if (isSoleVoter || settings.string('ssl.endpoint.identification.algorithm') === '') return network;
  const hosts = [advertised.host, ...fallbackHosts];
  const host = firstCertifiedHost(settings, hosts) ?? advertised.host;
  return {
    ...network,
    controllerListener: { ...controllerListener, advertised: { ...advertised, host } },
    fallbackHosts: hosts.filter((other) => other !== host),
  };
}

function firstCertifiedHost(settings: ListenerSettings, hosts: readonly string[]): string | undefined {
  try {
    const { entries } = new TlsContexts(settings).identity;
    return hosts.find((host) => entries.some(({ chain: [leaf] }) => leaf !== undefined && isNamedFor(leaf, [host])));
  } catch (error) {
    // `checkSecurity` reports it.
    if (error instanceof TlsSettingError) return undefined;
    throw error;
  }
}
