// Form fields with a label above and a hint below.
import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';
import { zoneAt } from '../format.ts';

export interface FieldProps {
  readonly label: string;
  readonly hint?: ComponentChildren;
  readonly value: string;
  readonly onText: (text: string) => void;
  readonly type?: 'text' | 'search' | 'password' | 'datetime-local';
  readonly placeholder?: string;
  readonly inputMode?: 'numeric' | 'decimal';
  readonly autoComplete?: string;
}

export function Field({ label, hint, value, onText, type = 'text', autoComplete = 'off', ...rest }: FieldProps) {
  const id = useId();
  // Make screen readers announce the hint as a description, not as part of the field's name.
  const names = hint === undefined ? {} : { 'aria-labelledby': `${id}-name`, 'aria-describedby': `${id}-hint` };
  // Preact's types require a statically known input type, so the attributes are passed untyped.
  const attributes: Readonly<Record<string, unknown>> = { type, ...rest, ...(type === 'datetime-local' ? { step: 1 } : {}) };
  return (
    <label class="field">
      <span id={`${id}-name`}>{type === 'datetime-local' ? `${label} (${zoneAt(Date.parse(value))})` : label}</span>
      <input
        {...attributes}
        {...names}
        value={value}
        autoComplete={autoComplete}
        spellcheck={false}
        onInput={(event) => onText(event.currentTarget.value)}
      />
      {hint !== undefined && <small id={`${id}-hint`}>{hint}</small>}
    </label>
  );
}

type TextAreaProps = Pick<FieldProps, 'hint' | 'value' | 'onText' | 'placeholder'> & {
  readonly label: ComponentChildren;
  readonly rows: number;
  readonly disabled?: boolean;
};

export function TextArea({ label, hint, onText, ...rest }: TextAreaProps) {
  return (
    <label class="field">
      <span>{label}</span>
      <textarea {...rest} spellcheck={false} onInput={(event) => onText(event.currentTarget.value)} />
      {hint !== undefined && <small>{hint}</small>}
    </label>
  );
}

export interface Choice {
  readonly value: string;
  readonly text: string;
}

interface SelectProps {
  readonly label: string;
  readonly value: string;
  readonly choices: readonly Choice[];
  readonly onText: (text: string) => void;
}

export function Select({ label, value, choices, onText }: SelectProps) {
  // A link may carry a value that is not offered. It is in force, so it must be shown.
  const all = choices.some((choice) => choice.value === value) ? choices : [...choices, { value, text: value }];
  return (
    <label class="field">
      <span>{label}</span>
      <select value={value} onChange={(event) => onText(event.currentTarget.value)}>
        {all.map((choice) => (
          <option key={choice.value} value={choice.value} selected={choice.value === value}>
            {choice.text}
          </option>
        ))}
      </select>
    </label>
  );
}

/** A row of tabs, each with its own URL. */
export function Tabs({ label, tabs, current }: { label: string; tabs: readonly (Choice & { href: string })[]; current: string }) {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map(({ value, text, href }) => (
        <a key={value} href={href} aria-current={value === current ? 'page' : undefined}>
          {text}
        </a>
      ))}
    </nav>
  );
}
