/** Warns about stored configs that the brokers ignore, and gives the command that removes each. */
import type { HealthFinding } from './finding.ts';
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

/** Quotes a name for a suggested shell command. Unlike a topic name, a group id may contain any character. */
function shellArgument(text: string): string {
  return /^[\w.-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
