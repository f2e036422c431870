/**
 * `jackdaw doctor`: repeats the steps that a client takes to connect, and reports which step fails and how to fix it.
 *
 * The most common problem is an advertised address that works only on the broker's own host, so the command resolves and
 * connects to every advertised address. It also shows the findings of `cluster health`, brokers that their one core limits,
 * and data directories that other users can enter.
 */
import { lookup } from 'node:dns/promises';
import { errorMessageOf, pushAll } from '@jackdaw/base';
import {
  apis,
  apiNameOf,
  Cluster,
  Connection,
  formatAddress,
  isRetriable,
  parseBootstrap,
  resolveOptions,
  type Address,
  type BrokerMetadata,
  type FindingKind,
  type HealthFinding,
} from '@jackdaw/client';
import { missingDependencies } from '@jackdaw/codecs';
import { unreadyBrokers } from '../broker-health.ts';
import { defineCommand, type Context } from '../command.ts';
import { exitCodes } from '../failure.ts';
import { assessCluster } from '../health-facts.ts';
import { shellQuote } from '../invocation.ts';
import { saturatedBrokers } from '../loop-saturation.ts';
import { connectionSettings, resolveBootstrap } from '../settings.ts';
import type { Tone } from '../output/style.ts';

interface Finding {
  readonly verdict: 'ok' | 'warn' | 'bad';
  readonly step: string;
  readonly text: string;
  readonly remedy?: string;
}

export const command = defineCommand({
  build: (yargs) => yargs,
  run: async (_args, given) => {
    const settings = connectionSettings(given.globals, given.env);
    const context = { ...given, bootstrap: await resolveBootstrap(settings, given.env, (notice) => given.out.note(notice)) };
    const found: Finding[] = missingDependencies().map((text) => ({ verdict: 'warn', step: 'installation', text }));
    const reached = await checkBootstrap(context, found);
    if (reached) await checkBrokers(context, found);
    const findings = found.map((finding) =>
      finding.remedy === undefined ? finding : { ...finding, remedy: context.out.expandCommands(finding.remedy) },
    );
    const worst = findings.some((finding) => finding.verdict === 'bad');
    await context.out.sheet({
      data: { ok: !worst, findings },
      name: worst ? 'bad' : 'ok',
      lines: (paint) =>
        findings.flatMap((finding) => [
          `${paint(tones[finding.verdict], marks[finding.verdict])} ${finding.step}: ${finding.text}`,
          ...(finding.remedy === undefined ? [] : [`     ${paint('accent', 'do:')} ${finding.remedy}`]),
        ]),
    });
    if (!worst) return exitCodes.done;
    return reached ? exitCodes.failed : exitCodes.unreachable;
  },
});

const tones: Readonly<Record<Finding['verdict'], Tone>> = { ok: 'good', warn: 'warn', bad: 'bad' };
const marks: Readonly<Record<Finding['verdict'], string>> = { ok: '[ok]  ', warn: '[warn]', bad: '[bad] ' };

function clientOptions(context: Context): Parameters<typeof Cluster.connect>[0] {
  const timeoutMs = Math.min(context.timeoutMs, 5_000);
  return {
    ...connectionSettings(context.globals, context.env).client,
    bootstrapServers: context.bootstrap,
    connectTimeoutMs: timeoutMs,
    requestTimeoutMs: timeoutMs,
    deadlineMs: timeoutMs,
  };
}

/** Connects to every bootstrap address. Returns true if at least one speaks the Kafka protocol. */
async function checkBootstrap(context: Context, findings: Finding[]): Promise<boolean> {
  let isReached = false;
  for (const address of parseBootstrap(context.bootstrap)) {
    const step = `bootstrap ${formatAddress(address)}`;
    if (!(await resolves(address, step, findings))) continue;
    const finding = await dial(context, address, step);
    findings.push(finding);
    if (finding.verdict === 'ok') isReached = true;
    else if (isHungUp(finding.text)) pushAll(findings, await waitingBrokers(context, address.host));
  }
  return isReached;
}

/** Whether the error indicates an accepted and then closed connection, as from a broker that is waiting for its peers. */
function isHungUp(text: string): boolean {
  return text.includes('closed the connection') || text.includes('reset') || text.includes('ECONNRESET');
}

async function waitingBrokers(context: Context, host: string): Promise<Finding[]> {
  const given = Number(context.env['JACKDAW_ADMIN_PORT'] ?? context.env['KAFKA_ADMIN_PORT']);
  const found = await unreadyBrokers(host, Number.isInteger(given) ? given : undefined);
  return found.map(({ adminPort, reasons }) => ({
    verdict: 'bad',
    step: `broker with admin port ${adminPort}`,
    text: `is not ready: ${reasons.join('; ')}`,
    remedy: remedyForUnready(reasons),
  }));
}

function remedyForUnready(reasons: readonly string[]): string {
  if (reasons.some((reason) => reason.includes('of controller.quorum.voters is not reached'))) {
    return 'start the missing voter, or correct its address in controller.quorum.voters on every broker';
  }
  const isVoterMissing = reasons.some((reason) => reason.includes('of the quorum is not reached'));
  return isVoterMissing ? 'start the missing voter; it cannot be replaced without a majority' : 'wait, or check its log';
}

async function resolves(address: Address, step: string, findings: Finding[]): Promise<boolean> {
  try {
    await lookup(address.host);
    return true;
  } catch {
    findings.push({
      verdict: 'bad',
      step,
      text: `the host name "${address.host}" cannot be resolved from this machine`,
      remedy: 'use a resolvable name or an IP address, or add the name to the hosts file',
    });
    return false;
  }
}

async function dial(context: Context, address: Address, step: string): Promise<Finding> {
  const startMs = performance.now();
  try {
    const connection = await Connection.open(address, resolveOptions(clientOptions(context)));
    const tookMs = Math.round(performance.now() - startMs);
    const missing = [apis.metadata, apis.produce, apis.fetch]
      .filter((api) => connection.versionFor(api) === undefined)
      .map(apiNameOf);
    connection.close();
    if (missing.length > 0)
      return {
        verdict: 'bad',
        step,
        text: `speaks Kafka, but has no compatible version of ${missing.join(', ')}`,
        remedy: 'use Kafka 4.0 or later',
      };
    return { verdict: 'ok', step, text: `speaks Kafka (${connection.versions.size} APIs, ${tookMs} ms)` };
  } catch (error) {
    const text = error instanceof Error ? error.message : String(error);
    return { verdict: 'bad', step, text, remedy: remedyFor(text, address) };
  }
}

function remedyFor(text: string, address: Address): string {
  if (text.includes('refused'))
    return `nothing is listening on port ${address.port}: start the broker (\`jackdaw dev up\`), or correct the port`;
  if (text.includes('within') || text.includes('no answer'))
    return 'check the address and any firewall, that the port is published, and whether the listener requires TLS';
  if (isHungUp(text))
    return 'the broker may be starting or at max.connections (check its log), or may require TLS or SASL (set security.protocol)';
  return 'see the broker’s log';
}

async function checkBrokers(context: Context, findings: Finding[]): Promise<void> {
  const cluster = (await Cluster.connect(clientOptions(context))).probing();
  try {
    const metadata = await cluster.fetchMetadata(null);
    findings.push({
      verdict: 'ok',
      step: 'metadata',
      text: `cluster ${metadata.clusterId ?? '?'} with ${metadata.brokers.length} broker(s), ${metadata.topics.length} topic(s)`,
    });
    if (metadata.controllerId < 0)
      findings.push({
        verdict: 'bad',
        step: 'controller',
        text: 'no active controller',
        remedy: 'a majority of the controllers must be up: see `jackdaw quorum status`',
      });
    const surveying = checkHealth(cluster);
    const reached: number[] = [];
    for (const broker of metadata.brokers) {
      await checkBroker(context, broker, findings);
      if (findings.at(-1)?.verdict !== 'bad') reached.push(broker.nodeId);
    }
    pushAll(findings, await surveying);
    for (const { nodeId, text, remedy } of await saturatedBrokers(cluster, reached)) {
      findings.push({ verdict: 'warn', step: `broker ${nodeId}`, text, remedy });
    }
    pushAll(findings, (await Promise.all(reached.map((nodeId) => checkDirectories(cluster, nodeId)))).flat());
    const leaderless = metadata.topics.flatMap((topic) => topic.partitions.filter((one) => one.leaderId < 0));
    if (leaderless.length > 0) {
      findings.push({
        verdict: 'bad',
        step: 'partitions',
        text: `${leaderless.length} without a leader`,
        remedy: 'start the brokers that host them: see `jackdaw cluster health`',
      });
    }
  } catch (error) {
    if (!isRetriable(error) && !(error instanceof Error && error.name === 'TimeoutError')) throw error;
    findings.push({ verdict: 'bad', step: 'metadata', text: error instanceof Error ? error.message : String(error) });
  } finally {
    await cluster.close();
  }
}

/** The findings that fail this command although clients are still served. A stopped broker, for example, does not. */
const failingKinds: ReadonlySet<FindingKind> = new Set(['sick_broker', 'stale_metadata', 'wrong_address', 'under_min_isr']);

async function checkHealth(cluster: Cluster): Promise<Finding[]> {
  try {
    const { findings, unknown, survey } = await assessCluster(cluster, { toleratesUnreadPartitions: true });
    const isChosen = ({ kind, nodeId }: HealthFinding): boolean =>
      kind === 'sick_broker' && survey.sickBrokers.every(({ brokerId, reason }) => brokerId !== nodeId || reason === 'operator');
    const isBad = (one: HealthFinding): boolean => one.impact === 'unavailable' || (failingKinds.has(one.kind) && !isChosen(one));
    return [
      ...findings
        // The checks of the advertised addresses, and of the metadata, have reported these.
        .filter(({ kind }) => kind !== 'unreachable' && kind !== 'offline_partitions')
        .map((one): Finding => ({ verdict: isBad(one) ? 'bad' : 'warn', step: 'health', text: one.problem, remedy: one.remedy })),
      ...unknown.map((fact): Finding => ({ verdict: 'warn', step: 'health', text: `it is unknown ${fact}` })),
    ];
  } catch (error) {
    return [{ verdict: 'warn', step: 'health', text: `not checked: ${errorMessageOf(error)}` }];
  }
}

async function checkDirectories(cluster: Cluster, nodeId: number): Promise<Finding[]> {
  // Apache Kafka lacks this API. The health check reports any other failure to describe a broker.
  const request = { wantsAddressCheck: false, wantsDirectoryCheck: true };
  const report = await cluster.callNode(nodeId, apis.describeHealth, request).catch(() => null);
  return (report?.openDirectories ?? []).map((path) => ({
    verdict: 'warn',
    step: `broker ${nodeId}`,
    text: `${path} is open to other users of its machine, and ACLs do not protect the files in it`,
    remedy: `on that machine, run: chmod -R o-rwx ${shellQuote(path, 'linux')}`,
  }));
}

async function checkBroker(context: Context, broker: BrokerMetadata, findings: Finding[]): Promise<void> {
  const step = `broker ${broker.nodeId} advertises ${formatAddress(broker)}`;
  const setting = `KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://<an address that clients can reach>:${broker.port}`;
  const remedy = `on broker ${broker.nodeId}: ${setting}`;
  const before = findings.length;
  if (!(await resolves(broker, step, findings))) {
    findings[before] = { ...(findings[before] as Finding), remedy };
    return;
  }
  const finding = await dial(context, broker, step);
  if (finding.verdict === 'bad') findings.push({ ...finding, remedy: `if the broker is up and well, set this ${remedy}` });
  else if (isLoopback(broker.host) && !parseBootstrap(context.bootstrap).some((address) => isLoopback(address.host))) {
    findings.push({
      verdict: 'warn',
      step,
      text: 'a loopback address, which clients on other machines cannot reach',
      remedy,
    });
  } else findings.push(finding);
}

function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || host.startsWith('127.');
}
