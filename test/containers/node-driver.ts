/**
 * Starts the image through Testcontainers for Node.js, which is installed in the current directory. testcontainers.ts describes
 * the arguments and the output.
 */
import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';

interface KafkaModule {
  readonly KafkaContainer: new (image: string) => {
    start(): Promise<{ getHost(): string; getMappedPort(port: number): number; stop(): Promise<unknown> }>;
  };
}

const { KafkaContainer } = createRequire(join(process.cwd(), 'package.json'))('@testcontainers/kafka') as KafkaModule;
const [image = '', client = '', ...args] = process.argv.slice(2);

const startMs = performance.now();
const container = await new KafkaContainer(image).start();
const elapsedMs = Math.round(performance.now() - startMs);
try {
  execFileSync(client, [...args, `${container.getHost()}:${container.getMappedPort(9093)}`], { stdio: 'inherit' });
} finally {
  await container.stop();
}
console.log(`KafkaContainer\t${elapsedMs}`);
