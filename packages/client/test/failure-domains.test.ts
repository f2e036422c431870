/** Tests which machines and racks are reported as ones that the cluster cannot lose. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FailureDomains, failureRiskText, type FailureRisk } from '../src/health/failure-domains.ts';

interface Layout {
  /** Brokers 1, 2, … as `machine` or `machine/rack`. The machine `?` is unknown. */
  readonly brokers: string;
  readonly voters?: readonly number[];
  /** The hosts of dedicated controllers. */
  readonly controllers?: Readonly<Record<number, string>>;
  readonly replicas?: readonly number[];
  readonly minIsr?: number;
  readonly accepted?: readonly string[];
}

function risksOf(layout: Layout): FailureRisk[] {
  const { voters = [1, 2, 3], controllers = {}, replicas = [1, 2, 3], minIsr = 2, accepted = [] } = layout;
  const brokers = layout.brokers.split(' ').map((text, index) => {
    const [machine = '', rack = null] = text.split('/');
    return { nodeId: index + 1, host: `${machine}.example`, machine: machine === '?' ? null : machine, rack };
  });
  const nodes = Object.entries(controllers).map(([id, host]) => ({
    nodeId: Number(id),
    listeners: [{ name: 'C', host, port: 1 }],
  }));
  const domains = new FailureDomains({
    brokers,
    quorum: { voters: voters.map((replicaId) => ({ replicaId })), nodes },
    accepted,
  });
  domains.addPartition(replicas, minIsr, 'orders-0');
  return domains.risks;
}

const cases: readonly (readonly [title: string, Layout, expected: string])[] = [
  ['three machines are safe', { brokers: 'a b c' }, ''],
  ['three racks are safe', { brokers: 'a/x b/y c/z' }, ''],
  ['a single broker is not reported', { brokers: 'a/x', voters: [1], replicas: [1] }, ''],
  ['one machine for all brokers is reported', { brokers: 'a a a' }, 'machine a: quorum; machine a: writes'],
  ['a shared machine is reported without a spare broker', { brokers: 'a a b' }, 'machine a: quorum; machine a: writes'],
  [
    'half of the voters are enough to end the quorum',
    { brokers: 'a a b b', voters: [1, 2, 3, 4], minIsr: 1 },
    'machine a,b: quorum',
  ],
  ['two of five voters may share a machine', { brokers: 'a b c a b', voters: [1, 2, 3, 4, 5] }, ''],
  ['two replicas may share a machine if one in sync is enough', { brokers: 'a b c a', replicas: [1, 4, 2], minIsr: 1 }, ''],
  ['all replicas on one machine are reported', { brokers: 'a b c a', replicas: [1, 4], minIsr: 1 }, 'machine a: writes'],
  ['an unreplicated partition is reported only as a risk of its disk', { brokers: 'a b c', replicas: [1] }, 'disk 1: records'],
  ['the risk of a disk can be accepted', { brokers: 'a b c', replicas: [1], accepted: ['disk'] }, ''],
  [
    'a partition that needs all replicas is reported once',
    { brokers: 'a/x b/y c/z d/x', replicas: [1, 2] },
    'machine a,b: writes',
  ],
  ['replicas that share a rack are reported', { brokers: 'a/x b/y c/z d/x', replicas: [1, 4, 2] }, 'rack x: writes'],
  ['one rack for all machines is reported', { brokers: 'a/x b/x c/x' }, 'rack x: quorum; rack x: writes'],
  ['a rack that is one machine is reported as that machine', { brokers: 'a/a a b/b' }, 'machine a: quorum; machine a: writes'],
  ['racks are judged without known machines', { brokers: '?/x ?/x ?/y' }, 'rack x: quorum; rack x: writes'],
  ['accepting machines leaves racks', { brokers: 'a/x a/x a/y', accepted: ['machine'], minIsr: 1 }, 'rack x: quorum'],
  ['accepting racks leaves machines', { brokers: 'a/x a/x b/x', accepted: ['rack'], minIsr: 1 }, 'machine a: quorum'],
  [
    'dedicated controllers are in the racks of the brokers on their machines',
    { brokers: 'a/x b/y c/z d/x', voters: [7, 8, 9], controllers: { 7: 'a.example', 8: 'd.example', 9: 'elsewhere' } },
    'rack x: quorum',
  ],
];

for (const [title, layout, expected] of cases) {
  test(title, () => {
    const found = risksOf(layout).map(({ domain, names, effect }) => `${domain} ${names.join()}: ${effect}`);
    assert.equal(found.join('; '), expected);
  });
}

test('the remedy depends on whether the cluster has enough machines', () => {
  const textOf = (layout: Layout): string => risksOf(layout).map(failureRiskText).join('\n');
  const withoutSpare = textOf({ brokers: 'a a b' });
  assert.match(withoutSpare, /^losing machine a would end the quorum: it has 2 of 3 .*at least 3 machines \(the cluster has 2\)/);
  assert.match(withoutSpare, /\(1 in all: orders-0\); spread the brokers over at least 3 machines .*accepted\.risks$/);
  assert.match(textOf({ brokers: 'a a b c' }), /`jackdaw quorum add`.*\n.*; spread the replicas with `jackdaw cluster balance/);
  assert.match(textOf({ brokers: 'a b c', minIsr: 3 }), /; add replicas to them, or lower their min\.insync\.replicas$/);
});
