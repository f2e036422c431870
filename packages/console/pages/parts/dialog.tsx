// Confirmation dialogs. The native dialog element traps the focus and closes on Escape. Errors are shown inside the dialog, so
// the user's input is kept.
import type { ComponentChildren } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { messageOf } from '../state/api.ts';
import { Problem } from './texts.tsx';

/** `onConfirm` resolves to this if the dialog has more to show. */
export const stayOpen = Symbol('stay open');

export interface DialogProps {
  readonly title: string;
  readonly action: string;
  readonly isDangerous?: boolean;
  readonly isReady?: boolean;
  readonly onConfirm: () => Promise<unknown>;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
}

export function Dialog({ title, action, isDangerous = false, isReady = true, onConfirm, onClose, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const isSubmitting = useRef(false);
  const id = useId();
  const { run, isBusy, error } = useAction();
  useEffect(() => {
    element.current?.showModal();
  }, []);
  function submit(event: Event): void {
    event.preventDefault();
    // Ignore the second submit of a double click, which can arrive before the next render has disabled the button.
    if (isSubmitting.current) return;
    isSubmitting.current = true;
    void run(async () => (await onConfirm()) === stayOpen || onClose()).finally(() => {
      isSubmitting.current = false;
    });
  }
  return (
    <dialog ref={element} aria-labelledby={id} onClose={onClose}>
      <form onSubmit={submit}>
        <h2 id={id}>{title}</h2>
        {children}
        {error !== null && <Problem text={error} />}
        <div class="actions">
          <button type="button" onClick={onClose}>
            Cancel
          </button>
          <button type="submit" class={isDangerous ? 'danger' : 'primary'} disabled={!isReady || isBusy}>
            {action}
          </button>
        </div>
      </form>
    </dialog>
  );
}

/** A delete confirmation whose button is enabled once the user has typed the resource's name. */
export function DeleteDialog({
  noun,
  name,
  onConfirm,
  onClose,
  children,
}: { noun: string; name: string } & Omit<DialogProps, 'title' | 'action'>) {
  const [typed, setTyped] = useState('');
  return (
    <Dialog title={`Delete ${noun}`} action="Delete" isDangerous isReady={typed === name} onConfirm={onConfirm} onClose={onClose}>
      {children}
      <label class="field">
        <span>
          Type <strong class="name">{name}</strong> to delete it
        </span>
        <input value={typed} onInput={(event) => setTyped(event.currentTarget.value)} autoComplete="off" spellcheck={false} />
      </label>
    </Dialog>
  );
}

/** Tracks the busy state and error of one request at a time. `run` resolves to true on success. */
export function useAction() {
  const [isBusy, setIsBusy] = useState(false);
  const [error, setError] = useState<string | null>(null);
  async function run(action: () => Promise<unknown>): Promise<boolean> {
    setIsBusy(true);
    setError(null);
    try {
      await action();
      return true;
    } catch (failure) {
      setError(messageOf(failure));
      return false;
    } finally {
      setIsBusy(false);
    }
  }
  return { run, isBusy, error };
}
