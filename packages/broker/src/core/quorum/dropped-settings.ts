/** Explains why a cluster that has required logins or enforced ACLs refuses a broker whose config file is silent about them. */
import { anonymousClientsKey, authorizerKey, loginsSetting } from '@jackdaw/metadata';

const explanations: ReadonlyMap<string, { readonly protection: string; readonly restore: string; readonly turnOff: string }> =
  new Map([
    [
      loginsSetting,
      {
        protection: 'requires clients to log in',
        restore: 'its SASL or mutual TLS listeners',
        turnOff: `${anonymousClientsKey}=true`,
      },
    ],
    [
      authorizerKey,
      {
        protection: 'enforces ACLs',
        restore: `${authorizerKey}=StandardAuthorizer with its super.users`,
        turnOff: `${authorizerKey}= with an empty value`,
      },
    ],
  ]);

export class DroppedSettingsError extends Error {
  override readonly name = 'DroppedSettingsError';
  readonly remedy: string;

  /** `names` are remembered settings with the rule `required`. */
  constructor(names: readonly string[], cluster = 'the cluster') {
    // A newer release may require more.
    const parts = names.map((name) => explanations.get(name) ?? { protection: `requires ${name}`, restore: name, turnOff: name });
    const list = (field: keyof (typeof parts)[number]): string => parts.map((part) => part[field]).join(', and ');
    super(`${cluster} ${list('protection')}, but this broker's configuration does not (${names.join(', ')})`);
    this.remedy =
      `configure the broker like ${cluster}: add ${list('restore')}. To give up that protection on purpose, set ` +
      `${list('turnOff')} (docs/operate/remembered-settings.md)`;
  }
}
