/** Warns about stored configs that the brokers ignore, and about config files that disagree. */
import { brokersNamed, type HealthFinding } from './finding.ts';
import type { NodeReport } from './survey.ts';

/** Every broker reports the same configs, so each gets one finding for the whole cluster. */
export function ignoredConfigFindings(reports: readonly NodeReport[]): HealthFinding[] {
  const findings = reports.flatMap(({ ignoredConfigs }) => ignoredConfigs.map(findingOf));
  return [...new Map(findings.map((finding) => [finding.remedy, finding])).values()];
}

function findingOf({ resourceType, resourceName, name, reason }: NodeReport['ignoredConfigs'][number]): HealthFinding {
  const argument = resourceName === null ? 'NAME' : shellArgument(resourceName || 'default');
  let owner = `${resourceType} ${argument}`;
  if (resourceName === null) owner = `a ${resourceType}`;
  else if (resourceName === '') owner = 'all brokers';
  const lookup =
    resourceName === null ? `find the ${resourceType} with \`jackdaw cluster health\` as an administrator, and ` : '';
  return {
    kind: 'ignored_config',
    impact: 'warning',
    nodeId: null,
    problem: `the config ${name} of ${owner} is ignored (${reason})`,
    remedy: `${lookup}remove it with \`jackdaw ${resourceType} config unset ${argument} ${shellArgument(name)}\``,
  };
}

/** Files differ during every rolling restart that changes them, so this is only a warning. */
export function configMismatchFindings(reports: readonly NodeReport[]): HealthFinding[] {
  const [newest] = reports.toSorted((a, b) => b.appliedIndex - a.appliedIndex);
  return (newest?.configMismatches ?? []).map(({ name, clusterValue, isRemembered, groups }) => {
    const firstSet = groups.findIndex(({ value }) => value !== null);
    const parts = groups.map(({ value, leftoverLine, brokerIds }, index) => {
      if (leftoverLine !== null) return `left to the formerly overridden ${leftoverLine} on ${brokersNamed(brokerIds)}`;
      const hidden = index === firstSet ? 'set' : 'set differently';
      return `${value === null ? 'not set' : isRemembered ? shown(value) : hidden} on ${brokersNamed(brokerIds)}`;
    });
    const inForce = clusterValue === null ? '' : `the cluster keeps ${name}=${shown(clusterValue)}, but `;
    const leftover = groups.find(({ leftoverLine }) => leftoverLine !== null);
    const wanted =
      leftover === undefined
        ? 'the value that you want'
        : `${name}=${clusterValue} (or ${name}=${leftover.value} to apply that line's value)`;
    return {
      kind: 'config_mismatch',
      impact: 'warning',
      nodeId: null,
      problem: `${inForce}in the config files, ${inForce === '' ? name : 'it'} is ${parts.join(', and ')}`,
      remedy:
        clusterValue === null
          ? 'give every broker the same setting, and restart those that you change'
          : `put ${wanted} into every broker's file, and restart those that you change`,
    };
  });
}

function shown(value: string): string {
  return value === '' ? '""' : value;
}

/** Quotes a name for a suggested shell command. Unlike a topic name, a group id may contain any character. */
function shellArgument(text: string): string {
  return /^[\w.-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
