/**
 * Chooses the cluster's address from the options, the environment and the client properties.
 *
 * The order of precedence is -b or -X, JACKDAW_BOOTSTRAP_SERVER (or …_SERVERS), --command-config, the profile, and
 * localhost:9092. An overruled address causes a warning. If the user names a cluster only in a property that Jackdaw does not
 * support, the command fails.
 */
import { UsageError } from '../failure.ts';
import type { GivenAddress, KnownProperties } from './client-properties.ts';

export interface BootstrapSources {
  readonly option: string | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly commandLine: KnownProperties;
  readonly configFile: KnownProperties;
  readonly profile: KnownProperties;
  /** The `bootstrap.servers` of the merged properties, with references such as `${env:NAME}` resolved. */
  readonly property: string | undefined;
}

const defaultAddress: GivenAddress = { origin: 'the default', value: 'localhost:9092' };

export interface BootstrapChoice {
  readonly bootstrap: string;
  /** True if the user gave no address. */
  readonly isDefaultAddress: boolean;
  readonly warnings: string[];
}

/** Throws UsageError if the address is ambiguous. */
export function chooseBootstrap(sources: BootstrapSources): BootstrapChoice {
  const { option, env, commandLine, configFile, profile, property } = sources;
  const fromOption = option === undefined ? undefined : { origin: '-b', value: option };
  const [fromEnv] = ['JACKDAW_BOOTSTRAP_SERVER', 'JACKDAW_BOOTSTRAP_SERVERS']
    .map((origin) => ({ origin, value: env[origin] ?? '' }))
    .filter(({ value }) => value !== '');
  const source = [commandLine, configFile, profile].find(({ properties }) => properties.has('bootstrap.servers'));
  const fromProperty = source && { origin: source.origin, value: property ?? '' };
  const explicit = fromOption ?? (source === commandLine ? fromProperty : undefined);
  const chosen = explicit ?? fromEnv ?? fromProperty ?? defaultAddress;
  const differs = ({ value }: GivenAddress): boolean => !haveCommonServer(value, chosen.value);

  const checked = chosen === defaultAddress ? [commandLine, configFile, profile] : [commandLine];
  const missed = checked.flatMap(({ ignoredAddresses }) => ignoredAddresses).find(differs);
  if (missed !== undefined && chosen !== fromOption) {
    throw new UsageError(
      `${missed.origin} names the cluster "${missed.value}", but ${chosen.origin} is "${chosen.value}"`,
      'name one cluster, with -b or the property bootstrap.servers',
    );
  }

  // Do not warn when -b overrides the address in a properties file. As with Kafka's tools, such a file is often passed only for
  // its credentials.
  const isExpected = chosen === fromOption && source !== commandLine;
  const overruled = missed ?? (fromProperty !== undefined && !isExpected && differs(fromProperty) ? fromProperty : undefined);
  const warnings = overruled && [`using ${chosen.value} from ${chosen.origin}, not ${overruled.value} from ${overruled.origin}`];
  return { bootstrap: withDefaultHost(chosen.value), isDefaultAddress: chosen === defaultAddress, warnings: warnings ?? [] };
}

/** Kafka's tools read an address without a host, such as `:9092`, as this machine. */
function withDefaultHost(servers: string): string {
  return servers.replaceAll(/(?<=^|[,/\s])(?=:\d)/g, 'localhost');
}

/** Two lists of bootstrap servers with a common entry lead to the same cluster. */
function haveCommonServer(a: string, b: string): boolean {
  const servers = new Set(a.split(',').map(canonicalServer));
  return b.split(',').some((server) => servers.has(canonicalServer(server)));
}

function canonicalServer(server: string): string {
  const address = withDefaultHost(server)
    .trim()
    .toLowerCase()
    .replace(/^\w+:\/\//, '')
    .replace(/^(?:127\.0\.0\.1|\[::1\])(?=:|$)/, 'localhost');
  return /:\d+$/.test(address) ? address : `${address}:9092`;
}
