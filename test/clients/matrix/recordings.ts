/**
 * Reads and writes the requests that were recorded from client libraries, against which the broker's recognition is tested.
 *
 * The file has a heading for each library and version, and an indented line for each kind of connection. A request is written as its
 * correlation id, API and version. ApiVersions adds the software, and Produce the first batch's producer id, epoch and sequence.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import {
  apiDefinitions,
  ApiKey,
  apis,
  batchBaseSequence,
  batchProducerEpoch,
  batchProducerId,
  decodeBody,
  Reader,
  readRequestHeader,
} from '@jackdaw/protocol';

const file = new URL('../../../../packages/broker/test/core/workarounds/recorded-requests.txt', import.meta.url);

/** The APIs whose requests a workaround treats differently. */
const recordedApis: ReadonlySet<number> = new Set([
  ApiKey.ApiVersions,
  ApiKey.Metadata,
  ApiKey.Produce,
  ApiKey.Fetch,
  ApiKey.JoinGroup,
  ApiKey.SyncGroup,
  ApiKey.OffsetCommit,
]);

/** Returns each client's section of the file, by its heading. */
export function readRecordings(): Map<string, string> {
  const sections = readFileSync(file, 'utf8').split(/^(?=\S)/m);
  return new Map(
    sections.filter((section) => section !== '').map((section) => [section.slice(0, section.indexOf('\n')), section]),
  );
}

/** Adds or replaces a client's section. `connections` has the request frames of each of its connections. */
export function saveRecording(client: string, connections: readonly (readonly Buffer[])[]): void {
  const lines = new Map<string, string>();
  for (const frames of connections.filter(({ length }) => length > 0)) {
    const requests = firstRequests(frames);
    // Connections are alike if they differ only in numbers that depend on timing.
    const kind = [Math.min(requests[0]?.correlationId ?? 0, 2), ...requests.map(({ kind }) => kind).toSorted()].join();
    lines.getOrInsert(kind, `  ${requests.map(({ correlationId, text }) => `${correlationId} ${text}`).join(', ')}\n`);
  }
  if (lines.size === 0) throw new Error(`${client} sent no request`);
  const sections = readRecordings().set(client, `${client}\n${[...lines.values()].toSorted().join('')}`);
  const sorted = [...sections].toSorted(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }));
  writeFileSync(file, sorted.map(([, section]) => section).join(''));
}

interface RecordedRequest {
  readonly correlationId: number;
  readonly text: string;
  /** The API and its version, and for Produce whether the producer has an id. */
  readonly kind: string;
}

/** Keeps a connection's first request, the first of each kind, and the second Metadata request. */
function firstRequests(frames: readonly Buffer[]): RecordedRequest[] {
  const requests: RecordedRequest[] = [];
  for (const frame of frames) {
    const reader = new Reader(frame, 0);
    const { apiKey, apiVersion, correlationId } = readRequestHeader(reader);
    if (requests.length > 0 && !recordedApis.has(apiKey)) continue;
    const name = `${apiDefinitions.get(apiKey)?.name} v${apiVersion}`;
    const details = detailsOf(apiKey, apiVersion, frame.subarray(reader.position));
    const kind = apiKey === ApiKey.Produce && details[0] !== -1 ? `${name} with an id` : name;
    if (requests.filter((earlier) => earlier.kind === kind).length < (apiKey === ApiKey.Metadata ? 2 : 1))
      requests.push({ correlationId, text: [name, ...details].join(' '), kind });
  }
  return requests;
}

function detailsOf(apiKey: number, version: number, body: Buffer): (string | number)[] {
  if (apiKey === ApiKey.ApiVersions && version >= 3) {
    const { clientSoftwareName, clientSoftwareVersion } = decodeBody(apis.apiVersions.request, version, body);
    return [clientSoftwareName, clientSoftwareVersion];
  }
  if (apiKey !== ApiKey.Produce) return [];
  const batch = decodeBody(apis.produce.request, version, body).topicData[0]?.partitionData[0]?.records ?? null;
  return batch === null ? [] : [batchProducerId(batch, 0), batchProducerEpoch(batch, 0), batchBaseSequence(batch, 0)];
}
