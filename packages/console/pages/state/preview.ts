/**
 * The dry run that a user must see before a dialog can be confirmed.
 */
import { useEffect, useState } from 'preact/hooks';
import { useAction } from './action.ts';

export interface Preview<Result> {
  /** Null unless the dry run was made for the current input, which may have changed while it was loading. */
  readonly result: Result | null;
  readonly error: string | null;
  readonly isBusy: boolean;
  readonly load: () => void;
}

export function usePreview<Input, Result>(input: Input, dryRun: (input: Input) => Promise<Result>): Preview<Result> {
  const { run, isBusy, error } = useAction({ title: 'Preview' });
  const [last, setLast] = useState<{ key: string; result: Result | null } | null>(null);
  const key = JSON.stringify(input);
  const isCurrent = last?.key === key;
  async function load(): Promise<void> {
    setLast({ key, result: null });
    setLast({ key, result: await dryRun(input) });
  }
  return { result: isCurrent ? last.result : null, error: isCurrent ? error : null, isBusy, load: () => run(load) };
}

const typingMs = 300;

/** Runs the dry run by itself, after a pause in typing. `input` is null while the form is incomplete. */
export function useAutomaticPreview<Input, Result>(
  input: Input | null,
  dryRun: (input: Input) => Promise<Result>,
): Preview<Result | null> {
  const preview = usePreview(input, async (complete) => (complete === null ? null : await dryRun(complete)));
  const isNeeded = input !== null && preview.result === null && preview.error === null && !preview.isBusy;
  useEffect(() => {
    if (!isNeeded) return undefined;
    const timer = setTimeout(preview.load, typingMs);
    return () => clearTimeout(timer);
  }, [JSON.stringify(input), isNeeded]);
  return preview;
}
