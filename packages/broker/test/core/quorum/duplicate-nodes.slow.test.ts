/**
 * Tests real nodes whose configuration or data was copied, or that have moved. It covers which one is admitted, what the other
 * reports, and discovery through the configuration when all addresses in the quorum's log are stale.
 */
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { untilWith } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { startBroker, type Broker } from '../../../src/node/broker.ts';
import type { BrokerServices } from '../../../src/api/dispatch/broker-services.ts';
import { loadConfig } from '../../../src/load-config.ts';
import { createLogger } from '../../../src/runtime/logging/logger.ts';

const until = untilWith({ timeoutMs: 60_000, intervalMs: 20 });

interface Started {
  readonly broker: Broker;
  readonly services: BrokerServices;
  /** Fetches the reasons from /health/ready. */
  readonly reasons: () => Promise<readonly string[]>;
  /** Resolves with the error that stopped the node. */
  readonly fatal: Promise<Error>;
}

interface NodeSetup {
  readonly directory: string;
  /** The controller listener's port. */
  readonly port: number;
  readonly settings: Readonly<Record<string, string>>;
}

const quick = {
  'controller.quorum.election.timeout.ms': '200',
  'broker.heartbeat.interval.ms': '100',
  'broker.session.timeout.ms': '2000',
  'cluster.id': 'copies',
  'admin.port': '0',
};

async function start(context: TestContext, nodeId: number, { directory, port, settings }: NodeSetup): Promise<Started> {
  const listeners = `PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${port}`;
  const own = { 'node.id': String(nodeId), 'log.dirs': directory, 'controller.listener.names': 'CONTROLLER', listeners };
  const loaded = loadConfig({ env: {}, sets: Object.entries({ ...quick, ...own, ...settings }).map((pair) => pair.join('=')) });
  assert.ok(loaded.ok, JSON.stringify(loaded));
  let onFatal: (error: Error) => void = () => undefined;
  const fatal = new Promise<Error>((resolve) => (onFatal = resolve));
  let services: BrokerServices | undefined;
  const broker = await startBroker(loaded.config, {
    logger: createLogger({ nodeId, level: 'silent', format: 'json' }),
    includeProcessMetrics: false,
    onAssembled: (assembled) => (services = assembled),
    onFatal,
  });
  context.after(() => broker.kill());
  assert.ok(services !== undefined);
  const reasons = async (): Promise<readonly string[]> => {
    const response = await fetch(`http://127.0.0.1:${broker.adminPort}/health/ready`);
    return ((await response.json()) as { reasons?: readonly string[] }).reasons ?? [];
  };
  return { broker, services, reasons, fatal };
}

function directoryFor(context: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-copies-'));
  context.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

function votersAt(ports: readonly number[]): Record<string, string> {
  return { 'controller.quorum.voters': ports.map((port, at) => `${at + 1}@127.0.0.1:${port}`).join(',') };
}

const timeout = 60_000;

test(
  'E13: a broker with a copied config reports the conflict, and takes over once the original stops',
  { timeout },
  async (context) => {
    const root = directoryFor(context);
    const [voter = 0, first = 0, second = 0] = await freePorts(3);
    const controller = await start(context, 1, { directory: join(root, '1'), port: voter, settings: votersAt([voter]) });
    const settings = { ...votersAt([voter]), 'process.roles': 'broker' };
    const original = await start(context, 2, { directory: join(root, 'first'), port: first, settings });
    await original.broker.whenReady;
    const copy = await start(context, 2, { directory: join(root, 'second'), port: second, settings });
    const registered = (): string | undefined => controller.services.image().brokers.get(2)?.incarnationId;
    await until('the copy is rejected', async () =>
      (await copy.reasons()).some((reason) => reason.startsWith('node.id=2 is already in use')),
    );
    assert.match((await copy.reasons()).join(), new RegExp(`in use by another process in this cluster, at 127.0.0.1:${first}:`));
    assert.equal(registered(), original.services.incarnationId);
    assert.deepEqual(await original.reasons(), []);
    await original.broker.kill();
    await copy.broker.whenReady;
    assert.equal(registered(), copy.services.incarnationId);
    await until('the copy is accepted', async () => (await copy.reasons()).length === 0);
  },
);

test('E9: a copy of a live voter does not vote and exits', { timeout }, async (context) => {
  const root = directoryFor(context);
  const [port = 0, other = 0] = await freePorts(2);
  const settings = votersAt([port]);
  const once = await start(context, 1, { directory: join(root, '1'), port, settings });
  await once.broker.whenReady;
  await once.broker.close();
  cpSync(join(root, '1'), join(root, 'copy'), { recursive: true });
  const original = await start(context, 1, { directory: join(root, '1'), port, settings });
  await original.broker.whenReady;
  const { term } = original.services.quorum.status;
  const copy = await start(context, 1, { directory: join(root, 'copy'), port: other, settings });
  const error = await copy.fatal;
  assert.equal(error.message, `node.id=1 is already in use by another process in this cluster, at 127.0.0.1:${port}`);
  assert.deepEqual([original.services.quorum.status.role, original.services.quorum.status.term], ['leader', term]);
});

test(
  'voters that have all moved reconnect through their config and update their addresses in the log',
  { timeout },
  async (context) => {
    const root = directoryFor(context);
    const ids = [1, 2, 3];
    const ports = await freePorts(4);
    // Each voter moves to a port that another voter had before. Only the last port is new.
    for (const voterPorts of [ports.slice(0, 3), ports.slice(1), [...ports.slice(2), ports[0] ?? 0]]) {
      const settings = votersAt(voterPorts);
      const nodes = await Promise.all(
        ids.map((id) => start(context, id, { directory: join(root, String(id)), port: voterPorts[id - 1] ?? 0, settings })),
      );
      await Promise.all(nodes.map(({ broker }) => broker.whenReady));
      for (const { services } of nodes) {
        await until('the ports of all voters', () => {
          const texts = [...(services.quorum.voters ?? [])].map(([, { data }]) => Buffer.from(data).toString());
          return texts.length === 3 && texts.every((text, at) => text.includes(`"port":${voterPorts[at]}`));
        });
      }
      await Promise.all(nodes.map(({ broker }) => broker.close()));
    }
  },
);
