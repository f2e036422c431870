/** Tests the hand-written position codec against the .proto definition. The protobuf library handles all other messages. */
import assert from 'node:assert/strict';
import type { Buffer } from 'node:buffer';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { loadSync } from '@grpc/proto-loader';
import * as fc from 'fast-check';
import { decodePositions, encodePositions } from '../../../src/runtime/rpc/position-codec.ts';
import { rpcMethods } from '../../../src/runtime/rpc/services.ts';
import type { FollowerMessage } from '../../../src/runtime/rpc/messages.ts';

const protos = fileURLToPath(new URL('../../../../../../protos/', import.meta.url));

interface Codec {
  requestSerialize(value: object): Buffer;
  requestDeserialize(bytes: Buffer): FollowerMessage;
}

const library = reference();

function reference(): Codec {
  const definitions = loadSync('replication.proto', { includeDirs: [protos], longs: Number, defaults: true, arrays: true });
  const service = definitions['jackdaw.Replication'] as unknown as Record<string, Codec>;
  return service['Fetch'] as Codec;
}

const offset = fc.oneof(fc.nat(300), fc.nat(Number.MAX_SAFE_INTEGER));
const position = fc.record(
  { handle: fc.nat(0xffff_ffff), fetchOffset: offset, durableOffset: offset, logStartOffset: offset, dueOffset: offset },
  { noNullPrototype: true },
);

test('positions encode and decode the same as with the protobuf library', async () => {
  await fc.assert(
    fc.property(fc.array(position, { minLength: 1, maxLength: 5 }), (positions) => {
      const bytes = encodePositions({ open: [], positions, close: [] });
      assert.ok(bytes !== null);
      assert.deepEqual(library.requestDeserialize(bytes).positions, positions);
      assert.deepEqual(decodePositions(library.requestSerialize({ positions })), { positions });
      assert.deepEqual(decodePositions(bytes), { positions });
    }),
  );
});

test('a message with fields other than positions falls back to the library', () => {
  const hello = { clusterId: 'c', brokerId: 1, brokerEpoch: 2 };
  const positions = [{ handle: 1, fetchOffset: 2, durableOffset: 2, logStartOffset: 0, dueOffset: 1 }];
  for (const message of [{ hello }, { positions, close: [3] }, { positions, hello }, { close: [1] }]) {
    assert.equal(encodePositions(message), null);
    assert.equal(decodePositions(library.requestSerialize(message)), null);
    const {
      hello: known,
      positions: moved,
      close,
    } = rpcMethods.fetch.requestDeserialize(rpcMethods.fetch.requestSerialize(message));
    assert.deepEqual({ hello: known, positions: moved, close }, { hello: null, positions: [], close: [], ...message });
  }
});

test('F14: corrupt positions are decoded as the library would, or left to the library', async () => {
  await fc.assert(
    fc.property(fc.array(position, { minLength: 1, maxLength: 3 }), fc.nat(), fc.nat(255), (positions, at, value) => {
      const bytes = encodePositions({ positions });
      assert.ok(bytes !== null);
      bytes[at % bytes.length] = value;
      const decoded = decodePositions(bytes);
      if (decoded !== null) assert.deepEqual(library.requestDeserialize(bytes).positions, decoded.positions);
    }),
    { numRuns: 2_000 },
  );
});
