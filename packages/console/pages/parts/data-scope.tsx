// Shows why the data inside it is stale or missing. Every page and dialog has a scope. A section that can fail by itself, such as
// a chart, has its own, so that the error appears next to it.
import { useSignal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { scopeFailures, type Failure, type Failures } from '../state/data-scope.ts';
import { lostSince } from '../state/live.ts';
import { Prose, When } from './texts.tsx';

const titles: Readonly<Record<Failure['status'], string>> = {
  stale: 'Out of date',
  failed: 'Failed to load',
  gone: 'Not found',
  forbidden: 'Access denied',
};

/** `title` replaces the default title of a failure that leaves no data. */
export function DataScope({ title, children }: { title?: string; children: ComponentChildren }) {
  const failures = useSignal<readonly Failure[]>([]);
  return (
    <scopeFailures.Provider value={failures}>
      <FailureList failures={failures} title={title} />
      {children}
    </scopeFailures.Provider>
  );
}

function FailureList({ failures, title }: { failures: Failures; title: string | undefined }) {
  // The connection banner already explains the requests that got no response.
  const shown = failures.value.filter(({ isUnreachable }) => !isUnreachable || lostSince.value === null);
  const distinct = new Map(shown.map((failure) => [failure.message, failure]));
  return (
    <>
      {Array.from(distinct.values(), ({ status, message, loadedAt }) => (
        <p key={message} class={status === 'stale' ? 'note warn' : 'problem'} role="alert" data-status={status}>
          <b>{status === 'stale' ? titles.stale : (title ?? titles[status])}:</b> <Prose text={message} />
          {loadedAt !== null && (
            <span aria-live="off">
              {' '}
              (loaded <When at={loadedAt} />)
            </span>
          )}
        </p>
      ))}
    </>
  );
}
