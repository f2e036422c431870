/**
 * Serves the requests that `jackdaw server reset-password` leaves in the quorum's directory (`password-reset-files.ts`).
 *
 * The new credentials go to the controller as an ordinary AlterUserScramCredentials request, so the quorum replicates them like
 * any other change. No node's metadata is ever edited directly.
 */
import { Buffer } from 'node:buffer';
import { maxOf, setRepeating, type Timer } from '@jackdaw/base';
import { readSmallFile, replaceFile } from '@jackdaw/log';
import { scramMechanisms } from '@jackdaw/metadata';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import { imageWaitMs } from '../api/shared/acl-changes.ts';
import type { BrokerServices } from '../api/dispatch/broker-services.ts';
import { whenImageShows } from '../api/shared/image-waits.ts';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { quorumDirectory } from '../core/quorum/missing-metadata.ts';
import { isHttpLoginRequired } from '../core/security/http-login.ts';
import {
  parsePasswordReset,
  passwordResetFiles,
  passwordResetIds,
  type PasswordResetFiles,
  type PasswordResetRequest,
  type PasswordResetResult,
} from '../core/security/password-reset-files.ts';
import type { NodeEnvironment } from './environment.ts';
import { auditedController } from '../features/audit/audited-call.ts';

const pollMs = 1_000;

export class PasswordResets {
  readonly #environment: NodeEnvironment;
  readonly #broker: BrokerServices;
  #timer: Timer | null = null;
  #isPolling = false;

  constructor(environment: NodeEnvironment, broker: BrokerServices) {
    this.#environment = environment;
    this.#broker = broker;
  }

  /** Called when the metadata is current. A broker that requires no login cannot lock anyone out, so it does not poll. */
  start(): void {
    const { config, platform } = this.#environment;
    if (!isHttpLoginRequired(config.view, config.listeners)) return;
    this.#timer ??= setRepeating(platform.scheduler, pollMs, () => void this.#poll());
  }

  close(): void {
    this.#timer?.cancel();
  }

  async #poll(): Promise<void> {
    if (this.#isPolling) return;
    const { config, platform, log } = this.#environment;
    const directory = quorumDirectory(config);
    this.#isPolling = true;
    try {
      for (const id of passwordResetIds(platform.fs.list(directory))) await this.#serve(passwordResetFiles(directory, id));
    } catch (error) {
      log.warnRateLimited({ err: error, directory }, 'failed to process password reset requests');
    } finally {
      this.#isPolling = false;
    }
  }

  async #serve(files: PasswordResetFiles): Promise<void> {
    const { platform, log } = this.#environment;
    const { fs, clock } = platform;
    const request = parsePasswordReset(this.#accept(files));
    if (request === null || request.expiresMs <= clock.wallMs()) {
      log.warn(
        { file: files.request },
        `discarded a password reset request that ${request === null ? 'is malformed' : 'has expired'}`,
      );
      return;
    }
    const { user } = request;
    const result = await resetPassword(this.#broker, request).catch((error: unknown): PasswordResetResult => {
      return { kind: 'failed', reason: error instanceof Error ? error.message : String(error) };
    });
    if (result.kind === 'reset')
      log.warn({ user, mechanisms: result.mechanisms }, `the password of user ${user} was reset from the data directory`);
    else log.warn({ user, ...result }, `a request from the data directory to reset the password of user ${user} failed`);
    await replaceFile(fs, files.result, Buffer.from(JSON.stringify(result)));
  }

  /** Takes the request off the disk before it is executed, so that a restart cannot repeat it. */
  #accept({ request, accepted }: PasswordResetFiles): string {
    const { fs } = this.#environment.platform;
    fs.rename(request, accepted);
    try {
      return Buffer.from(readSmallFile(fs, accepted) ?? []).toString();
    } finally {
      fs.unlink(accepted);
    }
  }
}

/** Replaces every credential of the user, so that the old password is not left valid for another mechanism. */
async function resetPassword(broker: BrokerServices, request: PasswordResetRequest): Promise<PasswordResetResult> {
  const { user: name, iterations, expiresMs } = request;
  const { image, clock, nodeId } = broker;
  const controller = auditedController(broker, { principal: `Broker:${nodeId}`, via: 'reset-password' });
  const existing = image().access.users.get(name);
  const credentials = request.credentials.filter(
    ({ mechanism, isAdded }) => isAdded || existing?.has(scramMechanisms[mechanism]) === true,
  );
  if (credentials.length === 0) return { kind: 'unknownUser' };
  const previousIterations = maxOf(
    Array.from(existing?.values() ?? [], (credential) => credential.iterations),
    0,
  );
  // The controller accepts one change for each user in a request.
  for (const credential of credentials) {
    const mechanism = scramMechanisms[credential.mechanism];
    const salt = Buffer.from(credential.salt, 'base64');
    const upsertions = [{ name, mechanism, iterations, salt, saltedPassword: Buffer.from(credential.saltedPassword, 'base64') }];
    const timeoutMs = Math.max(pollMs, expiresMs - clock.wallMs());
    const { results } = await controller.call(controllerApis.alterUserScramCredentials, { deletions: [], upsertions }, timeoutMs);
    const failure = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
    if (failure !== undefined) return { kind: 'failed', reason: failure.errorMessage ?? errorName(failure.errorCode) };
    await whenImageShows(
      broker,
      ({ access }) => salt.equals(access.users.get(name)?.get(mechanism)?.salt ?? new Uint8Array()),
      clock.monotonicMs() + imageWaitMs,
    );
  }
  return { kind: 'reset', mechanisms: credentials.map(({ mechanism }) => mechanism), previousIterations };
}
