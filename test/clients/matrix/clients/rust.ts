/** The Rust clients in the matrix. The driver is built for each crate version, which bundles and compiles librdkafka. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cached, driverSources, fingerprint } from '../cache.ts';
import type { Client, Command } from '../client.ts';
import { plainFeatures } from '../features.ts';
import { build, install, outputOf } from '../run-program.ts';

export const rdkafka: Client = {
  name: 'rdkafka',
  title: 'Rust: rdkafka',
  features: plainFeatures,
  install: installCrate,
  versions: [{ version: '0.40.0', year: 2026 }],
};

async function installCrate(version: string): Promise<Command> {
  const name = `rust/rdkafka-${version}-${fingerprint('rust/main.rs', 'rust/busy.rs', 'rust/application.rs')}`;
  const directory = await cached(name, async (buildDirectory) => {
    mkdirSync(join(buildDirectory, 'src/bin'), { recursive: true });
    for (const file of ['busy.rs', 'application.rs'])
      copyFileSync(join(driverSources, 'rust', file), join(buildDirectory, 'src/bin', file));
    copyFileSync(join(driverSources, 'rust/main.rs'), join(buildDirectory, 'src/main.rs'));
    writeFileSync(join(buildDirectory, 'Cargo.toml'), manifestOf(version));
    await install(`rdkafka ${version}`, ['cargo', 'fetch'], buildDirectory);
    await build(`the driver for rdkafka ${version}`, ['cargo', 'build', '--quiet'], buildDirectory);
  });
  const runtime = /\d+\.\d+/.exec(await outputOf('rustc', ['--version']))?.[0] ?? '';
  return { file: join(directory, 'target/debug/driver'), args: [], runtime: `Rust ${runtime}` };
}

function manifestOf(version: string): string {
  return `[package]
name = "driver"
version = "0.0.0"
edition = "2024"
rust-version = "1.100"

[dependencies]
rdkafka = { version = "=${version}", features = ["libz-static", "zstd"] }
tokio = { version = "1", features = ["rt-multi-thread", "macros"] }
`;
}
