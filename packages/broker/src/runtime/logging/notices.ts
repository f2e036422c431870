/**
 * A generic logging interface for components that define no events of their own. It is implemented in
 * `observability/broker-log.ts`, which also has the named events that operators search for.
 */
import type { LoggerKind } from './loggers.ts';

export interface Notices {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  /** Logs a rate-limited warning: immediately the first time, then at most once every few seconds. */
  warnRateLimited(fields: object, message: string, kind?: LoggerKind): void;
  error(error: unknown, message: string, fields?: object): void;
}
