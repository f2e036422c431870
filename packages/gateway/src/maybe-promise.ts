/** For work on each record that only rarely has to wait. For a small record, a promise costs more than the work itself. */

export type MaybePromise<T> = T | Promise<T>;

/** Like `Promise.then`, but calls `next` at once if the value is already there. */
export function andThen<T, U>(value: MaybePromise<T>, next: (value: T) => MaybePromise<U>): MaybePromise<U> {
  return value instanceof Promise ? value.then(next) : next(value);
}
