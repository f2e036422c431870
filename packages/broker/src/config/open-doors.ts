/**
 * Detects permissive settings that are meant to be temporary while a running cluster is being secured. Nothing fails if they
 * are left on, so they are reported at startup, daily in the log, and by `jackdaw cluster health`.
 */
import type { ConfigView } from '@jackdaw/metadata';
import { authorizerSettingsOf } from './access-config.ts';
import type { NetworkConfig } from './network-config.ts';

export type DoorSettings = Pick<NetworkConfig, 'linkProtection' | 'controllerListener'> & { readonly view: ConfigView };

/** Returns a warning, with the remedy, for each permissive setting that is enabled. */
export function openDoors({ view, linkProtection, controllerListener }: DoorSettings): string[] {
  const { name, port } = controllerListener;
  const isOpenToBrokers = linkProtection !== 'none' && view.boolean('jackdaw.plaintext.brokers.allowed');
  const isOpenWithoutAcl = authorizerSettingsOf(view)?.allowsWithoutAcl === true;
  return [
    ...(isOpenToBrokers
      ? [
          `jackdaw.plaintext.brokers.allowed=true: whoever reaches ${name}, port ${port}, can join as a broker ` +
            'without any secret, and read and change everything. Remove it once no broker speaks PLAINTEXT any more',
        ]
      : []),
    ...(isOpenWithoutAcl
      ? [
          'allow.everyone.if.no.acl.found=true: everybody may do everything with what no ACL names. ' +
            'Remove it once there are ACLs for all who need them',
        ]
      : []),
  ];
}
