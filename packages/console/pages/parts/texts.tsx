// Small text components shared by all pages: badges, times, copyable commands, empty states and errors.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { ago, exactTime, visibleLine } from '../format.ts';
import { useHasFailure } from '../state/data-scope.ts';
import { now } from '../state/live.ts';

export type Tone = 'good' | 'warn' | 'bad' | 'quiet' | 'accent';

export function Badge({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

export function Problem({ text }: { text: string }) {
  return (
    <p class="problem" role="alert">
      <Prose text={text} />
    </p>
  );
}

/** Matches a command or a config in backticks. Other backticks belong to a user's text. */
const quotedCode = /(?<![^ (])`(jackdaw [^`]+|[a-z][\w.=,]*)`(?![^ .,;:)])/;

/** Shows a broker's message. Messages are also printed on terminals, so they quote commands with backticks. */
export function Prose({ text }: { text: string }) {
  const parts = visibleLine(text).split(quotedCode);
  return <span>{parts.map((part, i) => (i % 2 === 0 ? part : <code key={i}>{part}</code>))}</span>;
}

/** Says that there is nothing to show, unless a request has failed and that is unknown. */
export function Empty({ children }: { children: ComponentChildren }) {
  return useHasFailure() ? null : <div class="empty">{children}</div>;
}

/** `12 s ago`, with the exact time on hover. */
export function When({ at }: { at: number }) {
  return (
    <time dateTime={Math.abs(at) < 8.64e15 ? new Date(at).toISOString() : ''} title={exactTime(at)}>
      {ago(at, now.value)}
    </time>
  );
}

/** A table may wrap a longer name anywhere, but not one such as `ANONYMOUS`. */
const maxUnbrokenLength = 12;

/** Displays a client-supplied name with its invisible characters escaped. */
export function Name({ text }: { text: string }) {
  const shown = text === '' ? '(empty)' : visibleLine(text);
  return <span class={shown.length > maxUnbrokenLength ? 'name' : 'name unbroken'}>{shown}</span>;
}

/** Keeps a text on one line of a table cell. Its tooltip has the whole text. */
export function Clipped({ text }: { text: string }) {
  return (
    <span class="name long" title={visibleLine(text)}>
      {visibleLine(text)}
    </span>
  );
}

export function Command({ text }: { text: string }) {
  // Wrap each `--option` in a span that cannot break, because a browser would otherwise wrap the line after the hyphens.
  const parts = text.split(/( --[a-z-]+)/).map((part, i) =>
    i % 2 === 0
      ? part
      : [
          ' ',
          <span key={i} class="unbroken">
            {part.slice(1)}
          </span>,
        ],
  );
  return (
    <div class="command">
      <code>{parts}</code>
      <Copy text={text} label="the command" />
    </div>
  );
}

/** A copy button. `label` names what is copied and is appended to the title for screen readers. */
export function Copy({ text, label, title = 'Copy' }: { text: string | (() => string); label: string; title?: string }) {
  const [outcome, setOutcome] = useState<string | null>(null);
  async function copy(): Promise<void> {
    const isDone = await copyText(typeof text === 'string' ? text : text());
    setOutcome(isDone ? 'Copied' : 'Failed to copy');
    setTimeout(() => setOutcome(null), 1600);
  }
  return (
    <button type="button" class="copy" aria-label={`${outcome ?? title} ${label}`} onClick={() => void copy()}>
      <span aria-live="polite">{outcome ?? title}</span>
    </button>
  );
}

/** The Clipboard API is available only over HTTPS and on loopback, so this falls back to `execCommand`. */
async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    const area = document.createElement('textarea');
    area.value = text;
    (document.querySelector('dialog[open]') ?? document.body).append(area);
    area.select();
    const isDone = document.execCommand('copy');
    area.remove();
    return isDone;
  }
}

/** A progress bar for a fraction between 0 and 1. */
export function Bar({ share, tone = 'accent', label }: { share: number; tone?: Tone; label: string }) {
  const percent = Math.round(Math.min(1, Math.max(0, share)) * 100);
  return (
    <span class="bar" role="img" aria-label={label}>
      <span class={tone} style={{ width: `${percent}%` }} />
    </span>
  );
}
