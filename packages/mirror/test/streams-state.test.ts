/** Tests when internal topics that the source may hide prevent a promotion. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promotionObstacles } from '../src/promotion-obstacles.ts';
import { noApplication } from '../src/source-applications.ts';
import { checkStreamsState } from '../src/streams-state.ts';

const offsets = [{ topic: 'words', partition: 0, offset: 1 }];
const group = { ...noApplication, groupId: 'app', hasMembers: false, errorCode: 0, errorMessage: null, configs: [], offsets };

for (const [type, obstacles] of [
  ['streams', 1],
  ['classic', 0],
] as const) {
  test(`a ${type} group whose internal topics may be hidden has ${obstacles} obstacle(s) to a promotion`, () => {
    const findings = checkStreamsState([{ ...group, type, mayHideStreamsTopics: true }], 'old', new Set());
    assert.deepEqual(
      findings.map(({ severity }) => severity),
      ['unknown'],
    );
    assert.equal(promotionObstacles(findings).length, obstacles);
  });
}
