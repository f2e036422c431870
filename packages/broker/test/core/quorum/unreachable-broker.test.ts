/**
 * Tests a broker that reaches the others while they cannot reach it, like a pod whose old IP address is still cached.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { test, type TestContext } from 'node:test';
import { until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { loadConfig } from '../../../src/load-config.ts';
import { createLogger } from '../../../src/runtime/logging/logger.ts';
import { startBroker, type Broker } from '../../../src/node/broker.ts';

async function start(context: TestContext, nodeId: number, settings: Record<string, string>): Promise<Broker> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-unreachable-'));
  const all = {
    'node.id': nodeId,
    'log.dirs': directory,
    'controller.listener.names': 'CONTROLLER',
    'admin.port': 0,
    ...settings,
  };
  const loaded = loadConfig({ env: {}, sets: Object.entries(all).map((pair) => pair.join('=')) });
  assert.ok(loaded.ok, JSON.stringify(loaded));
  const logger = createLogger({ nodeId, level: 'silent', format: 'json' });
  const broker = await startBroker(loaded.config, { logger, includeProcessMetrics: false });
  context.after(async () => {
    await broker.kill();
    rmSync(directory, { recursive: true, force: true });
  });
  return broker;
}

async function untilReasons(broker: Broker, expected: string[]): Promise<void> {
  let reasons: string[] = [];
  const hasReasons = async (): Promise<boolean> => {
    const response = await fetch(`http://127.0.0.1:${broker.adminPort}/health/settled`);
    ({ reasons = [] } = (await response.json()) as { reasons?: string[] });
    return reasons.join() === expected.join();
  };
  await until(`the reasons [${expected.join()}]`, hasReasons, { intervalMs: 20, lastSeen: () => reasons.join() });
}

test(
  'a broker is not settled until the others have connected to its advertised address',
  { timeout: 30_000 },
  async (context) => {
    const [voterPort, port = 0, advertisedPort, clientPort] = await freePorts(4);
    const voters = { 'controller.quorum.voters': `1@127.0.0.1:${voterPort}` };
    const first = await start(context, 1, {
      ...voters,
      listeners: `PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${voterPort}`,
    });
    const second = await start(context, 2, {
      ...voters,
      'process.roles': 'broker',
      listeners: `PLAINTEXT://127.0.0.1:${clientPort},CONTROLLER://127.0.0.1:${port}`,
      'advertised.listeners': `PLAINTEXT://127.0.0.1:${clientPort},CONTROLLER://127.0.0.1:${advertisedPort}`,
    });
    await untilReasons(first, []);
    await untilReasons(second, ["broker 1 has not connected to this broker's advertised address yet"]);

    const proxy = createServer((socket) => pipeline(socket, connect(port, '127.0.0.1'), socket, () => undefined));
    context.after(() => void proxy.close());
    proxy.listen(advertisedPort, '127.0.0.1');
    await untilReasons(second, []);
  },
);
