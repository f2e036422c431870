/**
 * Scores how well a seed's plan meets a mutant's needs. Plans are generated without running the simulation, so this is cheap.
 *
 * A need is `scenario NAME`, `fault KIND`, `setting NAME`, `setting NAME=VALUE`, `plan PATH` or `plan PATH=VALUE`, for example
 * `plan workload.hasTenant` or `plan voters.length=3`. Anything else names a rare code path, which only a run can show to be
 * reached.
 */

export interface Plan {
  readonly scenario?: string;
  readonly faults: readonly { readonly kind: string }[];
  readonly settings: Readonly<Record<string, string>>;
  readonly chaosMs: number;
  readonly nodes: readonly unknown[];
  readonly workload: { readonly maxRecords: number };
}

const planNeed = /^(scenario|fault|setting|plan) ([^=]+)(?:=(.*))?$/;

export function isAboutPlan(need: string): boolean {
  return planNeed.test(need);
}

/**
 * Returns roughly the number of needs that the plan meets. Repeated faults of a needed kind add a small bonus, and a needed
 * scenario outweighs everything else.
 */
export function fitOf(plan: Plan, needs: readonly string[]): number {
  return needs.filter(isAboutPlan).reduce((sum, need) => sum + measure(plan, need), 0);
}

function measure(plan: Plan, need: string): number {
  const [, what, name = '', value] = planNeed.exec(need) ?? [];
  if (what === 'scenario') return plan.scenario === name ? 100 : 0;
  if (what === 'fault') {
    const count = plan.faults.filter(({ kind }) => kind === name).length;
    return count === 0 ? 0 : Math.min(1.4, 0.8 + 0.2 * count);
  }
  const found = what === 'setting' ? plan.settings[name] : valueAt(plan, name.split('.'));
  const isMet = value === undefined ? Boolean(found) : String(found) === value;
  return isMet ? 1 : 0;
}

function valueAt(from: unknown, path: readonly string[]): unknown {
  let value = from;
  for (const name of path) {
    if (typeof value !== 'object' || value === null) return undefined;
    value = (value as Record<string, unknown>)[name];
  }
  return value;
}

/** Estimates the cost of running a plan from its record count, duration and node count. */
export function costOf({ chaosMs, nodes, workload }: Plan): number {
  return workload.maxRecords + (chaosMs * nodes.length) / 20;
}
