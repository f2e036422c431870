/**
 * Benchmarks the web console with 10,000 topics and 1,000 groups: initial load time, page navigation time, download size, and
 * the CPU usage of an idle tab.
 */
import { commitOffsets } from '@jackdaw/client';
import { noBrowser, openPage, startBrowser } from '../../test/console/browser.ts';
import type { BenchCluster } from '../cluster/bench-cluster.ts';
import { cpuSeconds } from '../measure/proc.ts';
import { median } from '../report/statistics.ts';
import { BenchError } from '../run/bench-error.ts';
import type { Workload, WorkloadContext } from '../run/workload.ts';
import { shareOfCore, timeToShow, viewFirst } from '../tools/console-tab.ts';

const topics = 10_000;
const groups = 1_000;
const groupsAtOnce = 50;
const views = 5;
const rounds = 3;
const idleSeconds = 15;
const settleMs = 10_000;
/** Brokers keep exchanging statistics for several seconds after the last page is closed. */
const lingerMs = 18_000;
const topicName = 'orders-0';
const groupName = 'billing-0';
const routes = [
  'topics',
  'topics?sort=bytes&descending=1',
  'topics?search=99',
  `topics/${topicName}`,
  `topics/${topicName}/partitions`,
  `topics/${topicName}/configuration`,
  'groups',
  `groups/${groupName}`,
  'brokers',
  'brokers/1',
  'transactions',
  'moves',
  '',
];

export const consolePages: Workload = {
  name: 'console-pages',
  title: `the console in a browser, with ${topics} topics and ${groups} groups`,
  rows: ['console'],
  sides: ['jackdaw'],
  whyNot: () => (typeof noBrowser === 'string' ? noBrowser : undefined),
  figures: [
    { row: 'console', key: 'console.size', label: 'all that a browser loads', unit: 'KB', better: 'less', goal: { value: 120 } },
    { row: 'console', key: 'console.paint', label: 'first paint', unit: 'ms', better: 'less', goal: { value: 300 } },
    { row: 'console', key: 'console.overview', label: 'overview complete', unit: 'ms', better: 'less' },
    { row: 'console', key: 'console.page', label: 'a page, median', unit: 'ms', better: 'less', goal: { value: 100 } },
    { row: 'console', key: 'console.slowest', label: 'the slowest page', unit: 'ms', better: 'less', goal: { value: 100 } },
    {
      row: 'console',
      key: 'console.tab',
      label: 'an open tab: the page',
      unit: '% of a core',
      better: 'less',
      goal: { value: 1 },
    },
    {
      row: 'console',
      key: 'console.brokers',
      label: 'an open tab: all three brokers',
      unit: '% of a core',
      better: 'less',
      goal: { value: 1 },
    },
  ],
  async run(context) {
    // Open the browser before starting the cluster, to fail fast if none is installed.
    const browser = await startBrowser();
    try {
      const cluster = await context.own({ nodes: 3, hasConsole: true, hasProbe: false });
      await fill(context, cluster);
      const url = cluster.consoleUrl ?? '';
      context.progress('first views');
      for (let i = 0; i < views; i++) {
        const view = await viewFirst(browser, url);
        context.record('console.size', view.bytes / 1000);
        context.record('console.paint', view.paintMs);
        context.record('console.overview', view.overviewMs);
      }
      const { page } = await openPage(browser, url);
      const times: number[] = [];
      for (const route of routes) {
        context.progress(route);
        const shown: number[] = [];
        for (let round = 0; round < rounds; round++) {
          shown.push(await timeToShow(page, route));
          await timeToShow(page, 'access');
        }
        times.push(median(shown));
      }
      context.record('console.page', median(times));
      context.record('console.slowest', Math.max(...times));
      await page.context().close();
      context.progress('an open tab, and none before and after');
      const before = await coresWithoutTab(cluster);
      await openPage(browser, url);
      await pause(lingerMs);
      const withTab = await coresOf(cluster, async () => {
        context.record('console.tab', 100 * (await shareOfCore(browser, idleSeconds * 1000)));
      });
      await browser.close();
      // Average the baselines from before and after, because background work from topic creation declines over time.
      const without = (before + (await coresWithoutTab(cluster))) / 2;
      context.record('console.brokers', Math.max(0, 100 * (withTab - without)));
    } finally {
      await browser.close();
    }
  },
};

async function fill(context: WorkloadContext, cluster: BenchCluster): Promise<void> {
  context.progress(`${topics} topics`);
  const names = Array.from({ length: topics }, (_none, i) => `orders-${i}`);
  await cluster.createTopics(names.map((name) => ({ name, partitions: 1, replicationFactor: 1 })));
  context.progress(`${groups} groups`);
  const client = await cluster.admin();
  for (let first = 0; first < groups; first += groupsAtOnce) {
    const commits = Array.from({ length: groupsAtOnce }, (_none, i) =>
      commitOffsets(client, `billing-${first + i}`, { offsets: [{ topic: `orders-${first + i}`, partition: 0, offset: 0 }] }),
    );
    const failed = (await Promise.all(commits)).flat().find(({ error }) => error !== undefined);
    if (failed !== undefined) throw new BenchError(`a commit failed: ${failed.error?.message}`);
  }
  await pause(settleMs);
}

async function coresWithoutTab(cluster: BenchCluster): Promise<number> {
  await pause(lingerMs);
  return await coresOf(cluster, () => pause(idleSeconds * 1000));
}

/** Returns the average number of cores that the brokers use while `work` runs. */
async function coresOf(cluster: BenchCluster, work: () => Promise<void>): Promise<number> {
  const seconds = (): number => {
    const { user, system } = cpuSeconds(cluster.pids);
    return user + system;
  };
  const [before, began] = [seconds(), performance.now()];
  await work();
  return (seconds() - before) / ((performance.now() - began) / 1000);
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
