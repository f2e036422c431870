/** Tests parsing and validating share acknowledgements. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { parseAcknowledgements, type AcknowledgementBatch } from '../src/index.ts';

const parse = (batches: AcknowledgementBatch[], mayRenew = true): unknown => parseAcknowledgements(batches, { mayRenew });

describe('acknowledgements', () => {
  it('have either one type per batch or one type per record', () => {
    const batches = [
      { firstOffset: 0, lastOffset: 9, acknowledgeTypes: [1] },
      { firstOffset: 10, lastOffset: 13, acknowledgeTypes: [1, 2, 2, 0] },
    ];
    assert.deepEqual(parse(batches), [
      { firstOffset: 0, lastOffset: 9, type: 1 },
      { firstOffset: 10, lastOffset: 10, type: 1 },
      { firstOffset: 11, lastOffset: 12, type: 2 },
      { firstOffset: 13, lastOffset: 13, type: 0 },
    ]);
  });

  it('are rejected if they are malformed', () => {
    const wrong: AcknowledgementBatch[][] = [
      [{ firstOffset: 5, lastOffset: 4, acknowledgeTypes: [1] }],
      [{ firstOffset: 0, lastOffset: 4, acknowledgeTypes: [] }],
      [{ firstOffset: 0, lastOffset: 4, acknowledgeTypes: [1, 1] }],
      [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [5] }],
      [
        { firstOffset: 3, lastOffset: 4, acknowledgeTypes: [1] },
        { firstOffset: 4, lastOffset: 5, acknowledgeTypes: [1] },
      ],
    ];
    for (const batches of wrong) assert.equal(parse(batches), ErrorCode.INVALID_REQUEST);
    assert.equal(parse([{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [4] }], false), ErrorCode.INVALID_REQUEST);
  });
});
