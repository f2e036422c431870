/** Reads the CI steps from `.ci/steps.sh`, so that tests can check what each step runs. */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { root } from './manual.ts';

const table = readFileSync(`${root}.ci/steps.sh`, 'utf8').replaceAll(/\\\n +/g, '');
const functions = readFileSync(`${root}.ci/commands.sh`, 'utf8');
const variables = new Map([...table.matchAll(/^(\w+)=(\S+)$/gm)].map(([, name = '', value = '']) => [name, value]));

export const suiteNames: readonly string[] = [...table.matchAll(/^suite (\w+)/gm)].map(([, name = '']) => name);

/** Maps each step's name to its command in a full run, with variables expanded. */
export const steps: ReadonlyMap<string, string> = new Map(
  [...table.matchAll(/^(?:turn \S+ )?\w*step "(.+?)" \d+ (.+)$/gm)].map(([, name = '', command = '']) => [
    name,
    command
      .replaceAll(/\$\(sized (\S+) \S+\)/g, '$1')
      .replaceAll(/\$(\w+)/g, (text, variable: string) => variables.get(variable) ?? text),
  ]),
);

/** The step's command, or the body of the shell function that it consists of. Undefined if there is no such step. */
export function textOfStep(name: string): string | undefined {
  const command = steps.get(name);
  if (command === undefined) return undefined;
  const start = functions.indexOf(`\n${command}() {`);
  return start < 0 ? command : functions.slice(start, functions.indexOf('\n}', start));
}

/** The source files of the programs and scripts that the step starts. */
export function programsOfStep(name: string): string[] {
  return [...(textOfStep(name) ?? '').matchAll(/[\w./-]+\.(?:m?js|sh)\b/g)].map(([program]) =>
    program.includes('dist/') ? program.replace('dist/', '').replace(/\.js$/, '.ts') : program,
  );
}

/** Whether the step starts a program in the file's directory or above it. */
export function reaches(step: string, file: string): boolean {
  return programsOfStep(step).some((program) => file.startsWith(`${dirname(program)}/`));
}
