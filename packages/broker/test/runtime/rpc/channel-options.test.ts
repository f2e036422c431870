/** grpc-js ignores options that it does not know, so a misspelled one would have no effect. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { dataChannelOptions, serverOptions } from '../../../src/runtime/rpc/channel-options.ts';

test('grpc-js recognizes every channel option', () => {
  const { recognizedOptions } = createRequire(import.meta.url)('@grpc/grpc-js/build/src/channel-options.js') as {
    recognizedOptions: object;
  };
  const unknown = Object.keys({ ...dataChannelOptions, ...serverOptions }).filter((name) => !(name in recognizedOptions));
  assert.deepEqual(unknown, []);
});
