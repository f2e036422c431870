/** Tests that a download says when it is incomplete. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Cluster } from '@jackdaw/client';
import { download, type DownloadRequest } from '../src/messages/download.ts';
import { LogReader } from '../src/messages/log-reader.ts';
import type { ConsoleHost } from '../src/host.ts';

test('a download ends with an error line if records were deleted before it read them', async () => {
  let body = '';
  const write = (text = ''): void => void (body += text);
  const scope = {
    request: { method: 'GET' },
    response: { writeHead: () => undefined, write, end: write },
    tryReserveAhead: () => true,
  };
  const logs = new LogReader({} as ConsoleHost);
  const empty = { found: [], matched: 0, scanned: 0, missingFrom: null, bytesPerOffset: 0, end: -1 };
  logs.take = () => Promise.resolve([{ ...empty, partition: 0, from: 9, to: 9, deletedOffset: 4 }]);
  const positions = { stretches: [{ partition: 0, from: 4, to: 9 }] };
  const request = { topic: 't', query: {}, positions, format: 'ndjson', limit: Infinity, scope };
  await download({} as Cluster, logs, request as unknown as DownloadRequest);
  assert.match(body, /^\{"topic":"t","partition":0,"offset":4,"error":"records are missing/);
});
