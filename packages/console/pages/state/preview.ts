/**
 * The dry run that a user must see before a dialog can be confirmed.
 */
import { useState } from 'preact/hooks';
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
