/**
 * Prints the differences between the two sides' records.
 */
import { kafkaVersion } from '../java.ts';
import type { Invocation, Records, ScenarioRecord } from './run-scenarios.ts';

const shownErrorCharacters = 400;

/** Returns the number of differences. */
export function report(kafka: Records, jackdaw: Records): number {
  const differences = Object.entries(jackdaw).flatMap(([name, ours]) =>
    findDifferences(kafka[name], ours).map((difference) => `\n${name}: ${difference}`),
  );
  for (const difference of differences) console.log(difference);
  const invocations = Object.values(jackdaw).flatMap((record) => record.invocations);
  const scripts = invocations.map(({ script }) => script);
  console.log('');
  for (const { commandLine, differsBecause } of invocations)
    if (differsBecause !== undefined) console.log(`differs on purpose, because ${differsBecause}: ${commandLine}`);
  for (const script of new Set(scripts.toSorted())) console.log(`${script}: ${scripts.filter((one) => one === script).length}`);
  console.log(`${scripts.length} invocations compared with Kafka ${kafkaVersion}: ${differences.length} unexpected differences`);
  return differences.length;
}

function findDifferences(theirs: ScenarioRecord | undefined, ours: ScenarioRecord): string[] {
  if (theirs === undefined) return ["Kafka's side was not recorded"];
  const differences = ours.invocations.flatMap((our, index) => {
    const their = theirs.invocations[index];
    if (their === undefined) return [];
    const isEqual = their.code === our.code && their.stdout === our.stdout;
    if (our.differsBecause === undefined) return isEqual ? [] : [describe(their, our)];
    return isEqual ? [`${our.commandLine}\n  no longer differs`] : [];
  });
  if (theirs.failure !== null) differences.push(`failed on Kafka: ${theirs.failure}`);
  if (ours.failure !== null) differences.push(`failed on Jackdaw: ${ours.failure}`);
  if (theirs.invocations.length !== ours.invocations.length)
    differences.push(`${theirs.invocations.length} invocations on Kafka, and ${ours.invocations.length} on Jackdaw`);
  return differences;
}

function describe(their: Invocation, our: Invocation): string {
  return [our.commandLine, ...describeSide('Kafka', their, our), ...describeSide('Jackdaw', our, their)].join('\n');
}

/** Shows the lines that the other side lacks. If both sides have the same lines in another order, it shows all of them. */
function describeSide(title: string, side: Invocation, other: Invocation): string[] {
  const lines = side.stdout.split(/(?<=\n)/);
  const otherLines = other.stdout.split(/(?<=\n)/);
  const isReordered = lines.toSorted().join('') === otherLines.toSorted().join('');
  const shown = isReordered ? lines : lines.filter((line) => !otherLines.includes(line));
  return [
    `  ${title} exits with ${side.code} after ${lines.length} lines`,
    ...shown.map((line) => `    ${JSON.stringify(line)}`),
    ...(side.stderr === '' ? [] : [`    stderr: ${JSON.stringify(side.stderr.slice(0, shownErrorCharacters))}`]),
  ];
}
