/**
 * The health and metrics of a whole unit. A health check passes only if it passes on every broker.
 */
import { errorMessageOf } from '@jackdaw/base';
import type { AdminEndpoints, HealthCheck, HealthReport } from '@jackdaw/broker';
import { mergeMetrics } from './merge-metrics.ts';
import { nameOf, type Member, type Supervisor } from './supervisor.ts';

/**
 * How long the merged metrics page is cached, as on a single broker. It is rebuilt sooner if a broker process has started or
 * ended.
 */
const cacheMs = 1_000;

export function unitEndpoints(unit: () => Pick<Supervisor, 'members' | 'isStopping'>): AdminEndpoints {
  let cached: { readonly pids: string; readonly page: Promise<Buffer> } | null = null;
  return {
    metrics: () => {
      const { members } = unit();
      const pids = members.map(({ child }) => child?.pid).join();
      if (cached?.pids === pids) return cached.page;
      const forget = (): void => {
        if (cached?.page === page) cached = null;
      };
      const page: Promise<Buffer> = collectMetrics(members).finally(() => setTimeout(forget, cacheMs).unref());
      cached = { pids, page };
      return page;
    },
    health: async (check) => {
      const { members, isStopping } = unit();
      if (isStopping && check !== 'started') return { isOk: false, reasons: ['the brokers are stopping'] };
      const reports = await Promise.all(members.map((member) => namedHealthOf(member, check)));
      return {
        isOk: reports.every(({ isOk }) => isOk),
        reasons: reports.flatMap(({ reasons }) => reasons),
        warnings: reports.flatMap(({ warnings = [] }) => warnings),
      };
    },
  };
}

async function collectMetrics(members: readonly Readonly<Member>[]): Promise<Buffer> {
  const pages = members.map(async (member) => {
    const bytes = await member.child?.endpoints.metrics().catch(() => undefined);
    const { instance, nodeId, restarts } = member;
    return { instance, nodeId, restarts, text: bytes?.toString() ?? null };
  });
  return Buffer.from(mergeMetrics(await Promise.all(pages)));
}

async function namedHealthOf(member: Readonly<Member>, check: HealthCheck): Promise<HealthReport> {
  const { isOk, reasons, warnings = [] } = await healthOf(member, check);
  const { child, restarts, lastExit } = member;
  const restarted = child !== null && restarts > 0 ? [`restarted ${restarts} time(s); the last process ${lastExit}`] : [];
  const named = (text: string): string => `${nameOf(member)}: ${text}`;
  return { isOk, reasons: reasons.map(named), warnings: [...warnings, ...restarted].map(named) };
}

async function healthOf({ child, phase, port, lastExit }: Readonly<Member>, check: HealthCheck): Promise<HealthReport> {
  if (check === 'started' && port !== null) return { isOk: true, reasons: [] };
  if (child === null) return { isOk: false, reasons: [`down; the process ${lastExit ?? 'has not started'}`] };
  if (phase === 'loading') return { isOk: false, reasons: ['the broker is starting'] };
  try {
    return await child.endpoints.health(check);
  } catch (error) {
    return { isOk: false, reasons: [errorMessageOf(error)] };
  }
}
