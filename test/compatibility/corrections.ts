/** The results of the last release that were wrong or have been removed on purpose. Each one also belongs in CHANGELOG.md. */

export interface Correction {
  readonly step: RegExp;
  /** Matches the old values that are gone, as the report prints them. */
  readonly value: RegExp;
  readonly reason: string;
}

export const corrections: readonly Correction[] = [
  { step: /consume --help$/, value: /^--(where|filter)$/, reason: '--match replaces them' },
  {
    step: /config|describe|topics\/orders$/,
    value: /min\.insync\.replicas/,
    reason: 'a new cluster no longer stores a cluster-wide min.insync.replicas',
  },
  { step: /mirror create --help$/, value: /^--force$/, reason: 'it had no effect' },
  {
    step: /topic usage|\/api\/v1\/(clients|topics\/orders\/usage)/,
    value: /^\.(outdatedBrokers|brokersWithoutDependents): list$/,
    reason: 'these lists are always empty from jackdaw.version 7',
  },
  {
    step: /broker config get 1 --all|brokers\/1\/configs$/,
    value: /^(\.data\[)?jackdaw\.(balance\.(drain|fill)|console\.dev\.options|instance|(rack|volume)\.warning)(]|$)/,
    reason: "only Jackdaw's programs set these keys, so they are listed only if they are set",
  },
  {
    step: /broker config get 1 --all|brokers\/1\/configs$/,
    value: /^(\.data\[)?jackdaw\.(console\.max\.sessions|http\.stream\.max\.partitions)(]|$)/,
    reason: 'these limits are fixed',
  },
  {
    step: /brokers\/1\/configs$/,
    value: /^\.data\[admin\.security\.protocol]\.synonyms/,
    reason: 'the key has no fixed default, because the port follows the client listeners',
  },
];
