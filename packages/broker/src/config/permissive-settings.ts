/**
 * Detects permissive settings that are meant to be temporary while a running cluster is being secured. Nothing fails if they
 * are left on, so they are reported at startup, daily in the log, and by `jackdaw cluster health`.
 */
import type { ConfigView } from '@jackdaw/metadata';
import { authorizerSettingsOf } from './access-config.ts';
import type { NetworkConfig } from './network-config.ts';

export type PermissiveSettingsInput = Pick<NetworkConfig, 'linkProtection' | 'controllerListener'> & {
  readonly view: ConfigView;
};

/** Returns a warning, with the remedy, for each permissive setting that is enabled. */
export function permissiveSettingWarnings({ view, linkProtection, controllerListener }: PermissiveSettingsInput): string[] {
  const { name, port } = controllerListener;
  const isOpenToBrokers = linkProtection !== 'none' && view.boolean('jackdaw.plaintext.brokers.allowed');
  const isOpenWithoutAcl = authorizerSettingsOf(view)?.allowsWithoutAcl === true;
  return [
    ...(isOpenToBrokers
      ? [
          `jackdaw.plaintext.brokers.allowed=true: anyone who can reach ${name} on port ${port} can join as a broker ` +
            'without authenticating, and read or change all data. Remove this setting once no broker uses PLAINTEXT',
        ]
      : []),
    ...(isOpenWithoutAcl
      ? [
          'allow.everyone.if.no.acl.found=true: every principal has full access to resources without ACLs. Remove this ' +
            'setting once all required ACLs exist',
        ]
      : []),
  ];
}
