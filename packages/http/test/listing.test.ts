/** Tests that server-side paging returns the same rows as sorting the whole list. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { pageOf } from '../src/listing.ts';

interface Topic {
  readonly name: string;
  readonly bytes: number;
}

const scope = { isTurnOver: false, nextTurn: () => Promise.resolve() };
const columns = {
  nameOf: ({ name }: Topic) => name,
  sorts: { bytes: ({ bytes }: Topic) => bytes },
  rowOf: ({ name }: Topic) => name,
};

function list(topics: readonly Topic[], query: string) {
  return pageOf({ query: new URLSearchParams(query), scope }, topics, columns);
}

test('a page equals the corresponding slice of the sorted list', async () => {
  const prng = new Prng(17);
  for (let round = 0; round < 200; round++) {
    const topics = Array.from({ length: prng.between(0, 120) }, (_, i) => ({ name: `t${i}`, bytes: prng.below(20) }));
    const [offset, limit] = [prng.below(130), prng.between(1, 60)];
    const isDescending = prng.chance(0.5);
    const sign = isDescending ? -1 : 1;
    const order = (a: Topic, b: Topic): number => sign * (a.bytes - b.bytes) || (a.name < b.name ? -1 : 1);
    const expected = topics.toSorted(order).slice(offset, offset + limit);
    const query = `sort=bytes&offset=${offset}&limit=${limit}${isDescending ? '&descending' : ''}`;
    const page = await list(topics, query);
    assert.deepEqual(page, { total: topics.length, items: expected.map(({ name }) => name) }, `round ${round}: ${query}`);
  }
});

test('a search matches substrings case-insensitively and puts an exact match first', async () => {
  const topics = ['orders-eu', 'Orders', 'payments', 'my-orders'].map((name) => ({ name, bytes: 1 }));
  assert.deepEqual(await list(topics, 'search=orders'), { total: 3, items: ['Orders', 'my-orders', 'orders-eu'] });
});

test('invalid sort and paging parameters are rejected with the valid values', async () => {
  await assert.rejects(list([], 'sort=colour'), /invalid sort=colour; use one of name, bytes/);
  await assert.rejects(list([], 'sort=constructor'), /invalid sort=constructor; use one of name, bytes/);
  await assert.rejects(list([], 'limit=501'), /limit=501: it must be a whole number from 1 to 500/);
  await assert.rejects(list([], 'offset=-1'), /offset=-1/);
});
