// The form and the button that run an action, and the notice that reports an action's outcome on the page.
import { createContext, type ComponentChildren } from 'preact';
import { useContext, useEffect, useRef } from 'preact/hooks';
import { notice, useAction, type Action } from '../state/action.ts';
import { Prose } from './texts.tsx';

const formAction = createContext<Action | null>(null);

interface FormProps {
  readonly action: Action;
  readonly onSubmit: () => Promise<unknown>;
  readonly isReady?: boolean;
  /** Set if Enter in a field must not submit, because the form is valid while it is half filled. Ctrl+Enter always submits. */
  readonly ignoresEnter?: boolean;
  readonly class?: string;
  readonly children: ComponentChildren;
}

export function Form({ action, onSubmit, isReady = true, ignoresEnter = false, class: className, children }: FormProps) {
  function submit(event: Event): void {
    event.preventDefault();
    // A dialog may be nested in another form's element.
    event.stopPropagation();
    if (isReady) action.run(onSubmit);
  }
  function onKeyDown(event: KeyboardEvent): void {
    if (event.key !== 'Enter' || event.isComposing) return;
    const isShortcut = event.ctrlKey || event.metaKey;
    if (isShortcut && !event.repeat) submit(event);
    else if (event.target instanceof HTMLTextAreaElement) return;
    else if (event.repeat || (ignoresEnter && event.target instanceof HTMLInputElement)) event.preventDefault();
  }
  return (
    <form class={className} onSubmit={submit} onKeyDownCapture={onKeyDown} onClickCapture={ignoreDoubleClick}>
      <formAction.Provider value={action}>{children}</formAction.Provider>
    </form>
  );
}

/**
 * A fast broker responds before the second click of a double click. That click would then repeat the action, confirm a preview
 * that the user has not read, or hit the row that has moved up.
 */
function ignoreDoubleClick(event: MouseEvent): void {
  if (event.detail < 2 || !(event.target instanceof HTMLButtonElement)) return;
  event.preventDefault();
  event.stopPropagation();
}

interface ButtonProps {
  readonly title: string;
  readonly onRun: () => Promise<unknown>;
  readonly unknownOutcome?: string;
  readonly class?: string;
}

/** A button that acts without a confirmation. Inside a form, it shares the form's action, so only one of them runs at a time. */
export function ActionButton({ title, onRun, unknownOutcome, class: className }: ButtonProps) {
  const own = useAction({ title, unknownOutcome, usesNotice: true });
  const { run, isBusy } = useContext(formAction) ?? own;
  function onClick(event: MouseEvent): void {
    if (event.detail < 2) run(onRun);
  }
  return (
    <button type="button" class={className} disabled={isBusy} onClick={onClick}>
      {title}
    </button>
  );
}

export function ActionNotice() {
  const current = notice.value;
  const element = useRef<HTMLParagraphElement>(null);
  useEffect(() => {
    element.current?.scrollIntoView({ block: 'nearest' });
  }, [current]);
  if (current === null) return null;
  const isBad = current.tone === 'bad';
  return (
    <p ref={element} class={isBad ? 'problem' : `note ${current.tone}`} role={isBad ? 'alert' : 'status'}>
      <Prose text={current.text} />
    </p>
  );
}
