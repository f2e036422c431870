/** Captures the requests that clients send to a cluster that runs in this process. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';

const channelName = 'net.server.socket';
const sizeBytes = 4;

/** Runs `work`, and returns the request frames of each connection that was opened to these brokers meanwhile. */
export async function captureRequests(bootstrapServers: string, work: () => Promise<unknown>): Promise<Buffer[][]> {
  const ports = new Set(bootstrapServers.split(',').map((address) => Number(address.split(':').at(-1))));
  const streams: Buffer[][] = [];
  const onSocket = (message: unknown): void => {
    const { socket } = message as { socket: Socket };
    if (!ports.has(socket.localPort ?? 0)) return;
    const chunks: Buffer[] = [];
    streams.push(chunks);
    // Copy each chunk first, because the broker writes offsets into the batches that it receives.
    socket.prependListener('data', (chunk: Buffer) => chunks.push(Buffer.from(chunk)));
  };
  subscribe(channelName, onSocket);
  try {
    await work();
  } finally {
    unsubscribe(channelName, onSocket);
  }
  return streams.map((chunks) => framesOf(Buffer.concat(chunks)));
}

function framesOf(stream: Buffer): Buffer[] {
  const frames: Buffer[] = [];
  for (let at = 0; at + sizeBytes <= stream.length;) {
    const end = at + sizeBytes + stream.readInt32BE(at);
    if (end <= stream.length) frames.push(stream.subarray(at + sizeBytes, end));
    at = end;
  }
  return frames;
}
