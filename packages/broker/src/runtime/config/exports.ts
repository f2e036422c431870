/** The public exports of the broker's configuration, re-exported by `src/index.ts`. */

export type { BrokerConfig, LogFormat, LogLevel } from './broker-config.ts';
export type { SettingOrigin, SettingSource } from './diagnostics.ts';
export {
  addressText,
  isLoopbackHost,
  isWildcardHost,
  parseVoters,
  type Endpoint,
  type SecurityProtocol,
  type VoterConfig,
} from './endpoints.ts';
export { readEnvironment, type EnvironmentEntry } from './environment.ts';
export type { LinkProtection, ListenerConfig, NetworkConfig } from './network-config.ts';
export { limitsMarkdown } from './limits-docs.ts';
