/**
 * Checks for configured Java security plugins ("guards"), which cannot run in Jackdaw. Running without one would remove
 * protection that the operator expects, so the broker does not start unless `jackdaw.ignored.guards` lists it.
 */
import { guardProblem, guardRemedy, missingGuard, type ConfigView, type GuardKey } from '@jackdaw/metadata';
import type { ConfigDiagnostics } from './diagnostics.ts';

const ignoredKey = 'jackdaw.ignored.guards';

export function checkGuards(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  const ignored = view.list(ignoredKey);
  const missing = missingGuards(view).filter(({ guard }) => guard.preventsStartup);
  const all = new Set([...ignored, ...missing.map(({ guard }) => guard.name)]);
  for (const { name, value, guard } of missing) {
    if (ignored.includes(guard.name)) continue;
    diagnostics.error(name, `${guardProblem(guard, value)}. To start anyway, set ${ignoredKey}=${[...all].join(',')}`);
  }
}

/** Returns a warning for each configured guard that is not in effect. */
export function ignoredGuards(view: ConfigView): string[] {
  return missingGuards(view).map(({ name, value, guard }) => {
    if (!guard.preventsStartup) return `${name}=${value} is ignored, as in Kafka 4: ${guard.lost}; ${guardRemedy(guard, value)}`;
    return `${name} is ignored because it is listed in ${ignoredKey}: ${guard.lost}`;
  });
}

interface MissingGuard {
  readonly name: string;
  readonly value: string;
  readonly guard: GuardKey;
}

function missingGuards(view: ConfigView): MissingGuard[] {
  return [...view.layers.staticBroker].flatMap(([name, value]) => {
    const guard = missingGuard(name, value);
    return guard === null ? [] : [{ name, value, guard }];
  });
}
