/**
 * Fuzzes untrusted input to the HTTP gateway: record bodies, record streams and event stream positions. The JSON checker must
 * accept the same texts as `JSON.parse`, and preserve their meaning.
 */
import { isDeepStrictEqual } from 'node:util';
import type * as JsonCheck from '../../../packages/gateway/src/json/json-check.ts';
import type * as JsonStreams from '../../../packages/gateway/src/json/json-stream.ts';
import type * as Positions from '../../../packages/gateway/src/events/positions.ts';
import type * as RecordRequests from '../../../packages/gateway/src/produce/record-request.ts';
import { expect, type Outcome, type Target } from '../engine/target.ts';
import { internal } from '../internals.ts';

const unlimited = {
  reserve: () => undefined,
  release: () => undefined,
  admitStep: () => Promise.resolve(),
  maxStepBytes: Infinity,
};

const { JsonCompactor } = await internal<typeof JsonCheck>('gateway/json/json-check');
const { JsonStream } = await internal<typeof JsonStreams>('gateway/json/json-stream');
const { offsetsIn, positionText } = await internal<typeof Positions>('gateway/events/positions');
const { recordRequestOf } = await internal<typeof RecordRequests>('gateway/produce/record-request');

const text = (value: string): Uint8Array => Buffer.from(value);
const words = ['{"value":', '"key":null', '"records":[', '\\u00e9', '\\"', '1e400', '-0', '[]', '{}', 'null', '0.5E+1'];
/** A time slice that never expires, because these inputs are small. */
const slices = { isOver: false, next: (begin: () => void) => begin() } as unknown as Parameters<typeof recordRequestOf>[1];
const topic = { id: 'b1d5b2a4-6b5e-4c56-9f2e-0123456789ab', name: 'orders', partitions: new Map() };

function compact(bytes: Uint8Array): string | null {
  const compactor = new JsonCompactor(bytes);
  for (;;) {
    const result = compactor.step();
    if (result !== 'unfinished') return result === null ? null : Buffer.from(result).toString('latin1');
  }
}

async function outcomeOf(run: () => void | Promise<void>): Promise<Outcome> {
  try {
    await run();
    return 'accepted';
  } catch (error) {
    if (error instanceof Error && ['RestError', 'ApiError'].includes(error.name)) return 'refused';
    throw error;
  }
}

export const httpTargets: readonly Target[] = [
  {
    name: 'http-json',
    what: 'JSON values in requests to the HTTP gateway, and in records that it shows',
    seeds: () => [text('{"a": [1, -2.5e3, true, null], "b": {"c": "d\\n\\u00e9"}}'), text(' [ "x" , {} , [] ] '), text('12')],
    dictionary: words,
    run: (input) => {
      // Decode as Latin-1, because UTF-8 validation happens elsewhere.
      const characters = Buffer.from(input).toString('latin1');
      const found = compact(input);
      let expected: unknown;
      try {
        expected = JSON.parse(characters);
      } catch {
        expect(found === null, `taken for JSON: ${characters}`);
        return 'refused';
      }
      if (found === null) {
        expect(/(?:[[{][^[{]*){1000}/.test(characters), `not taken for JSON: ${characters}`);
        return 'refused';
      }
      expect(isDeepStrictEqual(JSON.parse(found), expected), 'the compact text says something else');
      expect(compact(Buffer.from(found, 'latin1')) === found, 'the compact text can be shorter');
      return 'accepted';
    },
  },
  {
    name: 'http-records',
    what: 'bodies of produce requests over HTTP, whole and as streams that come in pieces',
    seeds: () => [
      text('{"value_schema_id": 1, "records": [{"key": "a", "value": {"b": [1]}, "partition": 2}, {"value": null}]}'),
      text('{"value":{"type":"JSON","data":1}} {"value":{"type":"STRING","data":"}"}}'),
    ],
    dictionary: words,
    run: async (input) => {
      const bytes = Buffer.from(input);
      const cut = (size: number): string[] => {
        const stream = new JsonStream(1_000_000, unlimited);
        const objects: string[] = [];
        for (let at = 0; at < bytes.length; at += size) {
          for (const object of stream.push(bytes.subarray(at, at + size))) objects.push(object.toString('latin1'));
        }
        return objects;
      };
      const whole = await outcomeOf(() => {
        expect(isDeepStrictEqual(cut(bytes.length + 1), cut(3)), 'objects are cut elsewhere when they come in pieces');
      });
      const asRequest = await outcomeOf(async () => {
        const request = await recordRequestOf(bytes, slices, unlimited);
        let count = 0;
        await request.forEachRecord(() => {
          count++;
        });
        expect(count > 0, 'a request without records');
      });
      return asRequest === 'accepted' ? asRequest : whole;
    },
  },
  {
    name: 'http-position',
    what: 'ids of events, as a browser sends them back',
    seeds: () => [text('456789ab.12..7'), text('456789ab'), text('00000000.1')],
    run: (input) =>
      outcomeOf(() => {
        const offsets = offsetsIn(Buffer.from(input).toString('latin1'), topic);
        const again = offsetsIn(positionText(topic, offsets), topic);
        expect(isDeepStrictEqual(again, offsets), 'a position changes on its way');
      }),
  },
];
