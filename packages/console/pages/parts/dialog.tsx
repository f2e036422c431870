// Confirmation dialogs. The native dialog element traps the focus and closes on Escape. Errors are shown inside the dialog, so
// the user's input is kept.
import type { ComponentChildren } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';
import { useAction, type Action } from '../state/action.ts';
import type { Preview } from '../state/preview.ts';
import { DataScope } from './data-scope.tsx';
import { Form } from './form.tsx';
import { LostConnection } from './lost-connection.tsx';
import { Problem } from './texts.tsx';

/** `onConfirm` resolves to this if the dialog has more to show. */
export const stayOpen = Symbol('stay open');

export interface DialogProps {
  readonly title: string;
  readonly action: string;
  readonly isDangerous?: boolean;
  readonly isReady?: boolean;
  /** What may have happened if the broker's response is lost. */
  readonly unknownOutcome?: string;
  readonly onConfirm: () => Promise<unknown>;
  readonly onClose: () => void;
  readonly children?: ComponentChildren;
}

export function Dialog(props: DialogProps) {
  const { title, isDangerous = false, isReady = true, unknownOutcome, onConfirm, onClose, children } = props;
  const action = useAction({ title, unknownOutcome });
  async function confirm(): Promise<void> {
    if ((await onConfirm()) !== stayOpen) onClose();
  }
  return (
    <Modal title={title} action={action} isReady={isReady} onSubmit={confirm} onClose={onClose}>
      {children}
      {action.error !== null && <Problem text={action.error} />}
      <div class="actions">
        <button type="button" disabled={action.isBusy} onClick={onClose}>
          Cancel
        </button>
        <button type="submit" class={isDangerous ? 'danger' : 'primary'} disabled={!isReady || action.isBusy}>
          {props.action}
        </button>
      </div>
    </Modal>
  );
}

interface ModalProps {
  readonly title: string;
  readonly action: Action;
  readonly isReady: boolean;
  readonly onSubmit: () => Promise<unknown>;
  readonly onClose: () => void;
  /** Called if the user presses Escape while the action runs. The dialog stays open, because closing it would stop nothing. */
  readonly onInterrupt?: () => void;
  readonly class?: string;
  readonly children: ComponentChildren;
}

/** A dialog without its buttons. */
export function Modal({ title, action, isReady, onSubmit, onClose, onInterrupt, class: className, children }: ModalProps) {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  const show = (): void => element.current?.showModal();
  useEffect(show, []);
  function onEscape(event: Event): void {
    if (!action.isBusy) return;
    event.preventDefault();
    onInterrupt?.();
  }
  // Browsers close a dialog on the second Escape, even if the page prevents it.
  return (
    <dialog ref={element} class={className} aria-labelledby={id} onCancel={onEscape} onClose={action.isBusy ? show : onClose}>
      <Form action={action} isReady={isReady} onSubmit={onSubmit}>
        <h2 id={id}>{title}</h2>
        <LostConnection />
        <DataScope>{children}</DataScope>
      </Form>
    </dialog>
  );
}

export function PreviewButton({ preview, isReady }: { preview: Preview<unknown>; isReady: boolean }) {
  return (
    <>
      <p>
        <button
          type="button"
          class={preview.result === null ? 'primary' : ''}
          disabled={!isReady || preview.isBusy}
          onClick={preview.load}
        >
          Preview
        </button>
      </p>
      {preview.error !== null && <Problem text={preview.error} />}
    </>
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
