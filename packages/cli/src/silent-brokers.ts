/**
 * Tracks brokers that did not respond to a fan-out request, so that a partial listing can be printed with a warning.
 */
import { exitCodes, type ExitCode } from './failure.ts';
import { brokersText } from './moves/obstacles.ts';
import type { Output } from './output/output.ts';

export class SilentBrokers {
  readonly #ids = new Set<number>();

  /** The callback to pass to the client. */
  readonly onSilent = (nodeId: number): void => void this.#ids.add(nodeId);

  /** Warns that the listing lacks `missing`, such as "their groups", if any broker did not respond. Returns the exit code. */
  report(out: Output, missing: string): ExitCode {
    if (this.#ids.size === 0) return exitCodes.done;
    out.warn(`no response from ${brokersText([...this.#ids])}; the output omits ${missing}`);
    return exitCodes.partial;
  }
}
