// The controls that download records. A browser does not show why a download has failed, so they report that themselves.
import type { ComponentChildren } from 'preact';
import type { MessageQuery, TopicDetail } from '../../src/contract.ts';
import { useAction } from '../state/action.ts';
import { apiUrl, call } from '../state/api.ts';

interface DownloadProps {
  readonly topic: string;
  readonly query: MessageQuery;
  readonly format: 'ndjson' | 'csv';
  readonly children: ComponentChildren;
}

/** Downloads a search result. It may be large, so the browser streams it to disk, and the link checks the request first. */
export function DownloadLink({ topic, query, format, children }: DownloadProps) {
  const { run, isBusy } = useAction({ title: 'Download', usesNotice: true });
  const href = apiUrl(['topics', topic, 'download'], { ...query, format });
  const file = `${topic}.${format}`;
  async function download(): Promise<void> {
    // A trial request for the download itself would appear in the audit trail as a second export.
    await call(['topics', topic, 'filter'], { query: { ...query } });
    const { partitionList } = await call<TopicDetail>(['topics', topic]);
    const offline = partitionList.find(({ partition, end }) => end === null && partition === (query.partition ?? partition));
    if (offline !== undefined) {
      throw new Error(`Partition ${offline.partition} is offline. Wait until it has a leader, or choose another partition.`);
    }
    save(href, file);
  }
  function onClick(event: MouseEvent): void {
    event.preventDefault();
    if (event.detail < 2) run(download);
  }
  return (
    <a class="button small" href={href} download={file} aria-busy={isBusy} onClick={onClick}>
      {children}
    </a>
  );
}

/** Leaves the browser time to read a file before its memory is released. */
const blobLifetimeMs = 60_000;

export function saveJson(json: string, file: string): void {
  const url = URL.createObjectURL(new Blob([json, '\n'], { type: 'application/json' }));
  save(url, file);
  setTimeout(() => URL.revokeObjectURL(url), blobLifetimeMs);
}

function save(href: string, file: string): void {
  Object.assign(document.createElement('a'), { href, download: file }).click();
}
