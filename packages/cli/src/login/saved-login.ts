/**
 * The tokens of `jackdaw login`, in a file that only the user can read.
 *
 * Processes change the file under a lock, because providers revoke a login whose refresh token is used twice.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { errorMessageOf } from '@jackdaw/base';
import type { OpenIdClient, OpenIdSettings, OpenIdTokens } from '@jackdaw/client/openid';
import { removeFile } from '@jackdaw/log/system-files';
import { withAsyncLock } from '../dev/state-lock.ts';
import { CommandError, exitCodes, outageHint } from '../failure.ts';
import { writeSecretFiles } from '../security/secret-files.ts';

interface SavedTokens {
  readonly accessToken: string;
  readonly refreshToken: string | null;
  readonly refreshAtMs: number;
  readonly expiresMs: number;
}

/** Assumed if the provider does not state a token's lifetime. */
const defaultLifetimeMs = 60_000;
const refreshBackoffMs = 5_000;
const loginHint = { hint: 'run `jackdaw login`' };

export class SavedLogin {
  readonly #settings: OpenIdSettings;
  readonly #file: string;

  constructor(settings: OpenIdSettings, directory: string, profile: string) {
    this.#settings = settings;
    // The name identifies the provider and the client, so that a changed config never sends the tokens to another provider.
    const { issuer, clientId, scope, parameters = [] } = settings;
    const hash = createHash('sha256').update(JSON.stringify([issuer, clientId, scope, ...parameters]));
    this.#file = join(directory, 'logins', `${profile}-${hash.digest('hex').slice(0, 16)}.json`);
  }

  async logIn(flow: (client: OpenIdClient) => Promise<OpenIdTokens>): Promise<OpenIdTokens> {
    const tokens = await this.#withProvider(flow);
    await this.#locked(() => this.#write(savedTokensOf(tokens)));
    return tokens;
  }

  /** Deletes the tokens, even if the provider cannot revoke them. Returns whether there were any. */
  async logOut(warn: (text: string) => void): Promise<boolean> {
    if (!existsSync(this.#file)) return false;
    const refreshToken = await this.#locked(() => {
      const saved = this.#read();
      removeFile(this.#file);
      return saved?.refreshToken ?? null;
    });
    try {
      if (refreshToken !== null) await this.#withProvider((client) => client.revoke(refreshToken));
    } catch (error) {
      warn(`the tokens were deleted, but not revoked: ${errorMessageOf(error)}`);
    }
    return true;
  }

  /** Returns a valid access token. It is refreshed after half of its lifetime, or if a server has `rejected` it. */
  async accessToken(rejected?: string): Promise<string> {
    const saved = this.#expectTokens();
    return isFresh(saved, rejected) ? saved.accessToken : this.#locked(() => this.#refresh(rejected));
  }

  async #refresh(rejected: string | undefined): Promise<string> {
    // Read the file again, because another process may have refreshed the tokens while this one waited for the lock.
    const saved = this.#expectTokens();
    const { accessToken, refreshToken, expiresMs } = saved;
    if (refreshToken === null ? Date.now() < expiresMs : isFresh(saved, rejected)) return accessToken;
    if (refreshToken === null) throw new CommandError('NOT_LOGGED_IN', 'your login has expired', loginHint);
    try {
      const tokens = await this.#withProvider((client) => client.refresh(refreshToken));
      this.#write(savedTokensOf(tokens));
      return tokens.accessToken;
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      if (error.code === 'LOGIN_FAILED')
        throw new CommandError('NOT_LOGGED_IN', `your login has ended: ${error.message}`, loginHint);
      if (Date.now() >= expiresMs) throw error;
      this.#write({ ...saved, refreshAtMs: Math.min(expiresMs, Date.now() + refreshBackoffMs) });
      return accessToken;
    }
  }

  async #withProvider<T>(call: (client: OpenIdClient) => Promise<T>): Promise<T> {
    const openId = await import('@jackdaw/client/openid');
    try {
      return await call(new openId.OpenIdClient(this.#settings));
    } catch (error) {
      if (!(error instanceof openId.OpenIdError)) throw error;
      if (error.kind !== 'unreachable') throw new CommandError('LOGIN_FAILED', error.message);
      const hint =
        outageHint(error.message) ??
        'check jackdaw.oidc.issuer.url; a private CA goes into sasl.jaas.config, as the option ssl.truststore.location';
      throw new CommandError('CANNOT_CONNECT', error.message, { hint, exitCode: exitCodes.unreachable });
    }
  }

  #locked<T>(change: () => T | Promise<T>): Promise<T> {
    mkdirSync(dirname(this.#file), { recursive: true, mode: 0o700 });
    return withAsyncLock(`${this.#file}.lock`, change);
  }

  #expectTokens(): SavedTokens {
    const saved = this.#read();
    if (saved === null) throw new CommandError('NOT_LOGGED_IN', `you are not logged in to ${this.#settings.issuer}`, loginHint);
    return saved;
  }

  /** Returns null if the file is missing or corrupt. A new login replaces it. */
  #read(): SavedTokens | null {
    if (!existsSync(this.#file)) return null;
    const text = readFileSync(this.#file, 'utf8');
    try {
      const saved = JSON.parse(text) as SavedTokens;
      return typeof saved.accessToken === 'string' ? saved : null;
    } catch {
      return null;
    }
  }

  #write(tokens: SavedTokens): void {
    writeSecretFiles(dirname(this.#file), new Map([[basename(this.#file), JSON.stringify(tokens)]]), { replaces: true });
  }
}

function isFresh({ accessToken, refreshAtMs }: SavedTokens, rejected: string | undefined): boolean {
  return Date.now() < refreshAtMs && accessToken !== rejected;
}

function savedTokensOf({ accessToken, refreshToken, lifetimeMs }: OpenIdTokens): SavedTokens {
  const [nowMs, validMs] = [Date.now(), lifetimeMs ?? defaultLifetimeMs];
  return { accessToken, refreshToken, refreshAtMs: nowMs + validMs / 2, expiresMs: nowMs + validMs };
}
