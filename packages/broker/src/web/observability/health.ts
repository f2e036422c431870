/**
 * Tracks whether this node is serving and, if not, why. It backs /health/ready and /health/started.
 */
import type { FailedDirectory } from '@jackdaw/log';
import type { HealthReport } from './admin-server.ts';
import type { UnreachedVoter } from '../../core/quorum/unreached-voters.ts';

export class Health {
  readonly #ready = Promise.withResolvers<void>();
  /** Resolves when the node first starts serving. Rejects if it stops before that. */
  readonly whenReady: Promise<void> = this.#ready.promise;
  #hasStarted = false;
  #isStopping = false;
  #reasons: string[] = ['the broker is joining the cluster'];
  /** The error message while another process has this node's id, and otherwise null. */
  #idTaken: string | null = null;
  /** The error message while this broker turns clients away because its metadata is stale. */
  #stale: string | null = null;

  get isStopping(): boolean {
    return this.#isStopping;
  }

  onServing(): void {
    this.#hasStarted = true;
    this.#reasons = [];
    this.#ready.resolve();
  }

  /** Marks the broker as not ready because it was fenced or lost its registration. */
  onOut(reason: string): void {
    this.#reasons = [reason];
  }

  onIdTaken(message: string | null): void {
    this.#idTaken = message;
  }

  onStale(message: string | null): void {
    this.#stale = message;
  }

  onStopping(error: Error): void {
    this.#isStopping = true;
    this.#reasons = ['the broker is stopping'];
    this.#ready.reject(error);
  }

  /**
   * Reports readiness. Unreachable voters are listed among the reasons, because no broker becomes ready without a majority. A
   * failed log directory is only a warning, because the broker keeps serving without it. So are the features' problems.
   */
  ready(
    unreached: readonly UnreachedVoter[] = [],
    failed: readonly FailedDirectory[] = [],
    ofFeatures: readonly string[] = [],
  ): HealthReport {
    const warnings = [...failed.map(({ path, error }) => `log directory ${path} failed: ${error.message}`), ...ofFeatures];
    const problem = this.#idTaken ?? this.#stale;
    if (problem !== null) return { isOk: false, reasons: [problem], warnings };
    if (this.#reasons.length === 0) return { isOk: true, reasons: [], warnings };
    const voters = unreached.map(({ peer, address, list }) => `voter ${peer} of ${list} is not reached at ${address}`);
    return { isOk: false, reasons: [...this.#reasons, ...voters], warnings };
  }

  started(): HealthReport {
    return { isOk: this.#hasStarted, reasons: this.#hasStarted ? [] : this.#reasons };
  }
}
