/** The faults of the lost-writes report. No broker dies in any of them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { electLeaders } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { hangingSyncs } from '../../../test/faults/preload/misbehave.ts';
import { kafka } from '../../../test/faults/sides/kafka.ts';
import { cutLinks, onDisk, type Scene } from '../faults.ts';

export interface Fault {
  readonly name: string;
  readonly title: string;
  /** How many seconds of one partition's writes Jackdaw may lose. Defaults to none. */
  readonly allowedLossSeconds?: number;
  /** Whether leaders move only on request. `acks=all` producers then run too, and no record may be stored twice. */
  readonly isPlanned?: boolean;
  /** Whether `kafkajs-forward` may store a send twice, which it prefers to losing one. */
  readonly mayRepeatKafkajsSends?: boolean;
  readonly jackdawSettings?: readonly string[];
  /** Resolves when the fault is to be healed. */
  readonly run: (scene: Scene) => Promise<void>;
}

/** About twice as long as the controller needs to sideline a broker. */
const sickMs = 12_000;

export const faults: readonly Fault[] = [
  {
    name: 'broken-link',
    title: 'one link breaks for 12 s',
    run: lasting(sickMs, (scene) => cutLinks(scene, [scene.others[1]])),
  },
  {
    name: 'slow-disk',
    title: "one broker's fsyncs take 300 ms",
    run: lasting(sickMs, onDisk({ call: 'sync', delayMs: [300, 300] })),
  },
  {
    name: 'slower-disk',
    title: "one broker's fsyncs take 1 s",
    run: lasting(sickMs, onDisk({ call: 'sync', delayMs: [1_000, 1_000] })),
  },
  { name: 'hung-disk', title: "one broker's fsyncs hang", run: lasting(sickMs, onDisk(hangingSyncs)) },
  {
    name: 'network-gap',
    title: 'one broker cannot reach its peers for 4 s',
    allowedLossSeconds: 0.3,
    run: lasting(4_000, (scene) => cutLinks(scene, scene.others)),
  },
  {
    name: 'restarts',
    title: 'six clean restarts, each with a preferred election',
    isPlanned: true,
    mayRepeatKafkajsSends: true,
    run: (scene) => restartEachTwice(scene, 'restarts'),
  },
  {
    name: 'unforwarded-restarts',
    title: "the same, without the workarounds for kafkajs's sends",
    isPlanned: true,
    jackdawSettings: ['jackdaw.disabled.client.workarounds=kafkajs-forward,kafkajs-resend'],
    run: (scene) => restartEachTwice(scene, 'unforwarded-restarts'),
  },
];

function lasting(durationMs: number, inject: (scene: Scene) => void): Fault['run'] {
  return async (scene) => {
    inject(scene);
    await sleep(durationMs);
  };
}

async function restartEachTwice({ cluster }: Scene, topic: string): Promise<void> {
  for (const nodeId of [...cluster.nodeIds, ...cluster.nodeIds]) {
    await cluster.terminate(nodeId);
    cluster.start(nodeId);
    await cluster.waitForIsrFull(topic, kafka.startTimeoutMs);
    // The broker may join the ISRs of the other topics a moment later.
    await retryUntil('every partition has its preferred leader', async () => {
      const outcomes = await electLeaders(await cluster.client(), 'preferred', null);
      return outcomes.every(({ error }) => error === undefined);
    });
    await sleep(2_000);
  }
}
