/**
 * Loads, saves and summarizes run plans.
 *
 * A plan is plain data, so a saved plan works as a regression test. It stays valid as long as the plan format does, even if the
 * mapping from seeds to plans changes.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import type { RunPlan } from '../cluster/plan.ts';
import type { Plan, Profile } from '../profile.ts';

/** The source of the plan that a simulation run executes. */
export type PlanSource = { readonly seed: number } | { readonly file: string };

export function planOf<P extends Plan>(profile: Profile<P>, source: PlanSource): P {
  return 'seed' in source ? profile.draw(source.seed) : (JSON.parse(readFileSync(source.file, 'utf8')) as P);
}

/** Writes one line for each field of the plan, and for each element of a list. */
export function savePlan(file: string, plan: Plan): void {
  const fields = Object.entries(plan).map(([key, value]: [string, unknown]) => {
    const isLong = Array.isArray(value) && typeof value[0] === 'object';
    const text = isLong ? `[\n${value.map((one) => `    ${JSON.stringify(one)}`).join(',\n')}\n  ]` : JSON.stringify(value);
    return `  "${key}": ${text}`;
  });
  writeFileSync(file, `{\n${fields.join(',\n')}\n}\n`);
}

/** Returns a readable summary of the plan's nodes, topics, workload, settings and faults. */
export function describePlan(plan: RunPlan): string[] {
  const { nodes, voters, topics, workload, faults, knobs } = plan;
  const ids = nodes.map(({ id, startsAtOnce }) => (startsAtOnce ? String(id) : `${id} later`));
  const always = (plan.always ?? []).map((place) => `, always ${place}`).join('');
  const { buggify, wrongVerdicts = 0 } = plan;
  const length = `${plan.chaosMs} virtual ms, ${fieldsOf({ wrongVerdicts, buggify })}${always}`;
  return [
    `seed ${plan.seed}, ${plan.scenario ?? 'no scenario'}: nodes ${ids.join(', ')}, voters ${voters.join(', ')}; ${length}`,
    `  topics: ${topics.map(describeTopic).join('; ')}`,
    `  workload: ${fieldsOf(workload)}`,
    `  network: ${fieldsOf(knobs.network)}; rpc: ${fieldsOf(knobs.rpc)}; sockets: ${fieldsOf(knobs.sockets)}`,
    `  disk: ${fieldsOf(knobs.disk)}`,
    `  settings: ${fieldsOf(plan.settings)}`,
    ...(faults.length === 0 ? ['  no faults'] : faults.map((fault) => `  ${describeFault(fault)}`)),
  ];
}

function describeTopic({ name, partitions, replicationFactor, minInsyncReplicas, configs }: RunPlan['topics'][number]): string {
  const extra = Object.keys(configs).length === 0 ? '' : `, ${fieldsOf(configs)}`;
  return `${name} (${partitions} partitions on ${replicationFactor}, min ISR ${minInsyncReplicas}${extra})`;
}

function describeFault({ atMs, kind, target, durationMs, number }: RunPlan['faults'][number]): string {
  return `at ${String(Math.round(atMs)).padStart(6)} ms: ${kind} ${target}, ${Math.round(durationMs)} ms (#${number})`;
}

function fieldsOf(fields: object): string {
  return Object.entries(fields)
    .map(([key, value]) => `${key} ${textOf(value)}`)
    .join(', ');
}

/** Formats a value, rounding numbers to three significant digits. */
function textOf(value: unknown): string {
  return typeof value === 'number' ? String(Number(value.toPrecision(3))) : String(value);
}
