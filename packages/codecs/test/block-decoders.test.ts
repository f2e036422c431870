/** Tests the WebAssembly and the plain block decoders with generated blocks, and compares them on damaged ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectDefined, Prng } from '@jackdaw/base';
import { BlockFailure, maxBlockBytes, windowBytes, type BlockDecoders } from '../src/block-decoders.ts';
import { createPlainDecoders } from '../src/plain-decoders.ts';
import { createWasmDecoders } from '../src/wasm-decoders.ts';
import { generateLz4, generateSnappy, pick, type GeneratedBlock } from './generated-blocks.ts';

type Format = 'lz4' | 'snappy';

const wasm = expectDefined(createWasmDecoders() ?? undefined, 'the tests can run WebAssembly');
const plain = createPlainDecoders();
const formats: readonly Format[] = ['lz4', 'snappy'];

function generate(format: Format, random: Prng, badIndex?: number): GeneratedBlock {
  return format === 'lz4' ? generateLz4(random, undefined, badIndex) : generateSnappy(random, badIndex);
}

/** Returns the output, or the failure. */
function decode(
  decoders: BlockDecoders,
  format: Format,
  block: Uint8Array,
  position: number,
  roomBytes: number,
): Buffer | number {
  const end = decoders[format](block, position, position + roomBytes, position);
  return end < 0 ? end : Buffer.from(decoders.window.subarray(position, end));
}

for (const [name, decoders] of Object.entries({ WebAssembly: wasm, plain })) {
  for (const format of formats) {
    test(`the ${name} ${format} decoder fills exactly the room that a block needs, and leaves earlier output alone`, () => {
      const random = new Prng(1);
      for (let run = 0; run < 200; run++) {
        const { block, content } = generate(format, random);
        const position = run % 2 === 0 ? 64 + run : windowBytes - content.length;
        const before = decoders.window.subarray(position - 64, position).fill(0xff);
        assert.deepEqual(decode(decoders, format, block, position, content.length), content);
        for (const roomBytes of content.length === 0 ? [] : [content.length - 1, random.below(content.length)]) {
          assert.equal(decode(decoders, format, block, position, roomBytes), BlockFailure.outputFull);
        }
        assert.ok(before.every((byte) => byte === 0xff));
      }
    });

    test(`the ${name} ${format} decoder rejects a match that reaches into the previous block`, () => {
      const random = new Prng(2);
      for (let run = 0; run < 100; run++) {
        const { block, content } = generate(format, random, random.below(30));
        assert.equal(decode(decoders, format, block, 100, content.length), BlockFailure.invalidOffset);
      }
    });
  }

  test(`the ${name} decoders name what is wrong with a block`, () => {
    const cases: readonly [Format, string, number][] = [
      ['lz4', '', BlockFailure.noFinalLiterals],
      ['lz4', '10610100', BlockFailure.noFinalLiterals],
      ['lz4', 'f0ff', BlockFailure.truncatedLength],
      ['lz4', '1f610100ff', BlockFailure.truncatedLength],
      ['lz4', '2061', BlockFailure.truncatedLiterals],
      ['lz4', '106101', BlockFailure.truncatedOffset],
      ['lz4', '1061000000', BlockFailure.invalidOffset],
      ['snappy', 'fc000000', BlockFailure.truncatedLength],
      ['snappy', 'fcffffffff', BlockFailure.truncatedLiterals],
      ['snappy', '006103010000', BlockFailure.truncatedOffset],
      ['snappy', '00610100', BlockFailure.invalidOffset],
      ['snappy', '006103ffffffff', BlockFailure.invalidOffset],
    ];
    for (const [format, hex, failure] of cases) {
      assert.equal(decode(decoders, format, Buffer.from(hex, 'hex'), 100, 1_000), failure, `${format} ${hex}`);
    }
  });

  test(`the ${name} lz4 decoder rejects the longest lengths that a block can encode`, () => {
    const block = Buffer.alloc(maxBlockBytes, 255).fill(0, maxBlockBytes - 1);
    assert.equal(decode(decoders, 'lz4', block, 0, windowBytes), BlockFailure.truncatedLiterals);
    block.write('1f610100', 'hex');
    assert.equal(decode(decoders, 'lz4', block, 0, windowBytes), BlockFailure.outputFull);
  });
}

for (const format of formats) {
  test(`the WebAssembly and the plain ${format} decoder agree on damaged blocks, whatever their memory held before`, () => {
    const random = new Prng(3);
    const outcomes = new Set<number | 'decoded'>();
    for (let run = 0; run < 200; run++) {
      const { block, content } = generate(format, random);
      wasm.window.fill(random.bytes(7), 0, 200_000);
      for (let variant = 0; variant < 50 && block.length > 0; variant++) {
        const damaged = damage(block, random);
        const roomBytes = pick(random, [content.length, 2 * content.length]);
        const expected = decode(plain, format, damaged, run, roomBytes);
        assert.deepEqual(decode(wasm, format, damaged, run, roomBytes), expected, `run ${run}, variant ${variant}`);
        outcomes.add(typeof expected === 'number' ? expected : 'decoded');
      }
    }
    // Success and every failure. Snappy needs no final literals.
    assert.equal(outcomes.size, format === 'lz4' ? 7 : 6);
  });
}

test('the WebAssembly and the plain checksum agree for every length of the last stripe', () => {
  const content = new Prng(4).bytes(70_000);
  for (const { window } of [wasm, plain]) window.set(content);
  for (let end = 0; end < content.length; end += end < 100 ? 1 : 997) assert.equal(wasm.checksum(end), plain.checksum(end));
});

/** Changes up to three bytes, and may truncate. The result has any alignment. */
function damage(block: Buffer, random: Prng): Buffer {
  const padding = random.below(8);
  const damaged = Buffer.concat([Buffer.alloc(padding), block]).subarray(padding);
  for (let count = random.below(4); count > 0; count--) {
    damaged[random.below(damaged.length)] = pick(random, [0, 255, random.below(256)]);
  }
  return random.below(3) === 0 ? damaged.subarray(0, random.below(damaged.length)) : damaged;
}
