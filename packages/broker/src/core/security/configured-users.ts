/**
 * Users defined in the JAAS config of a SCRAM listener: `username` and `password` (the broker's own login) and
 * `user_<name>="password"`. They make it possible to log in to a new cluster before any user has been created.
 *
 * The brokers import these users into the metadata once in the cluster's lifetime. From then on they are ordinary users, and
 * the config file is ignored (`metadata/access/first-users.ts`). Clients are served only after the import.
 */
import { Buffer } from 'node:buffer';
import type { Timers } from '@jackdaw/base';
import { minScramIterations, saltedPassword, scramKeys } from '@jackdaw/client/security';
import { canImportUsers, scramMechanisms, type MetadataImage } from '@jackdaw/metadata';
import { layeredCredentials, type CredentialStore, type ScramCredential, type ScramMechanism } from './credentials.ts';
import { saltFor } from './scram-salts.ts';

export interface ConfiguredUsersOptions {
  /** The credentials stored in the metadata, which take precedence. */
  readonly credentials: CredentialStore;
  readonly image: () => MetadataImage;
  /** Returns −1 until this process has registered with the controller. */
  readonly brokerEpoch: () => number;
  /** Asks the controller to import the users. Resolves once `isShown` is true for this broker's metadata. */
  readonly register: (users: readonly ConfiguredUser[], isShown: () => boolean) => Promise<void>;
  readonly timers: Timers;
  readonly log: {
    info(fields: object, message: string): void;
    warn(fields: object, message: string): void;
    warnRateLimited(fields: object, message: string): void;
  };
}

export interface ConfiguredUser extends ScramCredential {
  readonly name: string;
  readonly mechanism: number;
}

const retryMs = 1_000;
/** The maximum number of user names in a log line. */
const maxNames = 10;

export class ConfiguredUsers {
  readonly #options: ConfiguredUsersOptions;
  /** The users of all listeners, keyed by mechanism and name. For a duplicate name, the first listener wins. */
  readonly #users = new Map<string, ConfiguredUser>();
  /** The passwords of `#users`, until they have been compared with the stored credentials. */
  readonly #logins: { name: string; mechanism: ScramMechanism; password: string }[] = [];
  /** The PLAIN users of all listeners, who always stay in the configuration. */
  readonly #plainUsers = new Set<string>();
  #whenSettled: (() => void) | null = null;
  #pendingImport: Promise<void> | null = null;
  #isRetrying = false;
  #hasLoggedStatus = false;

  constructor(options: ConfiguredUsersOptions) {
    this.#options = options;
  }

  /**
   * Returns the SCRAM credential store for a listener with these configured users. Key derivation takes a few milliseconds per
   * user, once at startup.
   */
  async credentialsFor(configured: ReadonlyMap<ScramMechanism, ReadonlyMap<string, string>>): Promise<CredentialStore> {
    const known = new Map<string, ScramCredential>();
    for (const [mechanism, passwords] of configured) {
      for (const [name, password] of passwords) {
        const credential = await credentialOf(mechanism, name, password);
        const key = `${mechanism} ${name}`;
        known.set(key, credential);
        if (this.#users.has(key)) continue;
        this.#logins.push({ name, mechanism, password });
        this.#users.set(key, { name, mechanism: scramMechanisms[mechanism], ...credential });
      }
    }
    const fromConfig: CredentialStore = {
      scram: (user, mechanism) => (this.#isConfigInEffect(user) ? (known.get(`${mechanism} ${user}`) ?? null) : null),
      token: () => null,
    };
    return layeredCredentials(this.#options.credentials, fromConfig);
  }

  addPlainUsers(names: Iterable<string>): void {
    for (const name of names) this.#plainUsers.add(name);
  }

  /** Whether the user has a SCRAM password, or a PLAIN password on any listener. */
  hasPassword(name: string): boolean {
    return this.#plainUsers.has(name) || this.#image.access.users.has(name);
  }

  /** Calls back when clients may be served, which is immediately unless users must be imported first. */
  whenSettled(callback: () => void): void {
    this.#whenSettled = callback;
    this.onMetadata();
  }

  /** Called when the metadata changes and when this broker becomes ready to serve. */
  onMetadata(): void {
    const hasNoUsers = this.#users.size === 0;
    if (!hasNoUsers && !this.#isCaughtUp) return;
    if (hasNoUsers || this.#isSettled) {
      this.#logStatusOnce();
      const callback = this.#whenSettled;
      this.#whenSettled = null;
      callback?.();
    } else if (this.#pendingImport === null && !this.#isRetrying)
      this.importUsers().catch((error: unknown) => this.#retry(error));
  }

  /** Resolves when this broker has no users left to import. Rejects with the controller's error. */
  importUsers(): Promise<void> {
    if (!this.#isCaughtUp || this.#isSettled) return Promise.resolve();
    this.#pendingImport ??= this.#importUsers().finally(() => {
      this.#pendingImport = null;
    });
    return this.#pendingImport;
  }

  #retry(error: unknown): void {
    this.#options.log.warnRateLimited({ err: error }, 'failed to import the configured users into the cluster; retrying');
    this.#isRetrying = true;
    this.#options.timers.setTimer(retryMs, () => {
      this.#isRetrying = false;
      this.onMetadata();
    });
  }

  async #importUsers(): Promise<void> {
    await this.#options.register([...this.#users.values()], () => this.#isSettled);
    this.onMetadata();
  }

  /**
   * Whether the user's password in the config file is still accepted. It is not until the metadata has caught up, because the
   * user may have been deleted in the meantime.
   */
  #isConfigInEffect(user: string): boolean {
    if (!this.#isCaughtUp) return false;
    return !this.#image.access.users.has(user) && canImportUsers(this.#image, this.#options.brokerEpoch());
  }

  get #isSettled(): boolean {
    const image = this.#image;
    if (this.#users.size === 0) return true;
    if (!canImportUsers(image, this.#options.brokerEpoch())) return true;
    return image.firstUsersEnd !== null && this.#unknown().length === 0;
  }

  get #isCaughtUp(): boolean {
    const brokerEpoch = this.#options.brokerEpoch();
    return brokerEpoch >= 0 && this.#image.appliedIndex >= brokerEpoch;
  }

  get #image(): MetadataImage {
    return this.#options.image();
  }

  /** Returns the configured user names that do not exist in the metadata. */
  #unknown(): string[] {
    const { users } = this.#image.access;
    return [...new Set(Array.from(this.#users.values(), ({ name }) => name))].filter((name) => !users.has(name));
  }

  /** Logs once why passwords in the config file may have no effect. */
  #logStatusOnce(): void {
    if (this.#hasLoggedStatus || this.#users.size === 0) return;
    this.#hasLoggedStatus = true;
    this.#warnAboutChangedPasswords().catch((error: unknown) =>
      this.#options.log.warn({ err: error }, 'failed to check the configured passwords'),
    );
    const unknown = this.#unknown();
    if (unknown.length === 0) return;
    const users = unknown.slice(0, maxNames);
    this.#options.log.warn(
      { users, count: unknown.length },
      'the configuration lists users that do not exist in the cluster; they cannot log in with SCRAM. ' +
        `To add one, run: jackdaw user create ${users[0]} --password-file FILE`,
    );
  }

  async #warnAboutChangedPasswords(): Promise<void> {
    const changed = new Set<string>();
    for (const { name, mechanism, password } of this.#logins.splice(0)) {
      const stored = this.#options.credentials.scram(name, mechanism);
      if (stored === null) continue;
      const { storedKey } = scramKeys(mechanism, await saltedPassword(mechanism, password, stored));
      if (Buffer.compare(storedKey, stored.storedKey) !== 0) changed.add(name);
    }
    if (changed.size === 0) return;
    const users = [...changed].slice(0, maxNames);
    this.#options.log.warn(
      { users, count: changed.size },
      `the configured password of ${users.join(', ')} differs from the one stored in the cluster, and SCRAM accepts only the ` +
        `stored one. To change it, run: jackdaw user password ${users[0]} --password-file FILE`,
    );
  }
}

async function credentialOf(mechanism: ScramMechanism, user: string, password: string): Promise<ScramCredential> {
  const salt = saltFor(mechanism, user);
  const salted = await saltedPassword(mechanism, password, { salt, iterations: minScramIterations });
  return { salt, iterations: minScramIterations, ...scramKeys(mechanism, salted) };
}
