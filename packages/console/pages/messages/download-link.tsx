// A link that downloads records. The browser streams a download to disk but does not show its error, so the link first checks
// that the broker accepts the request.
import type { ComponentChildren } from 'preact';
import { useAction } from '../state/action.ts';
import { apiUrl, call, type Query } from '../state/api.ts';

interface DownloadProps {
  readonly topic: string;
  readonly query: Query;
  readonly file: string;
  readonly children: ComponentChildren;
}

export function DownloadLink({ topic, query, file, children }: DownloadProps) {
  const { run, isBusy } = useAction({ title: 'Download', usesNotice: true });
  const path = ['topics', topic, 'download'];
  const href = apiUrl(path, query);
  async function download(): Promise<void> {
    // The response to HEAD has no body, so the error's message needs a second request.
    await call(path, { method: 'HEAD', query }).catch(async (error: unknown) => {
      await call(path, { query: { ...query, limit: 1 } });
      throw error;
    });
    Object.assign(document.createElement('a'), { href, download: file }).click();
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
