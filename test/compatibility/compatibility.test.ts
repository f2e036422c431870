/** Tests that the scenarios cover every command, output format and route, and what the comparison counts as a break. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findBreaks } from './compare.ts';
import { scenarios, type Result } from './scenario.ts';
import { commands, load, outputFormats } from './this-build.ts';

const steps = [...scenarios].flatMap(([name, ofScenario]) => (name === 'flags' ? [] : ofScenario));
/** Kafka's scripts have no `-o`, and each run of the others takes seconds, as when it starts a broker. */
const runOnce = /^(scripts run|server (start|reset-password|rejoin)|dev (up|down|kill|start|add|remove))\b/;
const slowCommands = ['broker remove', 'backup rehearse', 'mirror recopy'];

test('every command runs in every output format in a file of test/compatibility/scenarios', () => {
  const missing = commands.filter((command) => {
    const runs = steps.filter(({ text, awaited }) => awaited === null && `${text} `.startsWith(`${command} `));
    const endings =
      runOnce.test(command) || slowCommands.includes(command) ? [''] : outputFormats.map((format) => ` -o ${format}`);
    return !endings.every((ending) => runs.some(({ text }) => text.endsWith(ending)));
  });
  assert.deepEqual(missing, []);
});

test('every HTTP route is requested in a file of test/compatibility/scenarios', async () => {
  const routesOf = async (packageName: string, file: string, port: string, prefix = ''): Promise<string[]> => {
    const { routes } = await load<{ routes: { method: string; path: string }[] }>(packageName, file);
    return routes.map(({ method, path }) => `${port} ${method} ${prefix}${path}`);
  };
  const probes = await load<{ routes: Map<string, unknown> }>('broker', 'src/web/observability/admin-server');
  const all = [
    ...Array.from(probes.routes.keys(), (path) => `admin GET ${path}`),
    ...(await routesOf('console', 'src/routes/routes', 'admin', '/api/v1')),
    ...(await routesOf('gateway', 'src/gateway', 'api')),
    ...(await routesOf('registry', 'src/routes/routes', 'api')),
  ];
  const missing = all.filter((route) => {
    const pattern = new RegExp(`^${route.replaceAll(/\/:\w+/g, '/[^/? ]+')}([? ]|$)`);
    return !steps.some(({ kind, text, awaited }) => awaited === null && pattern.test(`${kind} ${text}`));
  });
  assert.deepEqual(missing, []);
});

function resultOf(output: string, status = 0): Result[] {
  return [{ step: 'run topic list', status, output, errors: '', isAsExpected: status === 0, isTimingDependent: false }];
}

test('a lost line or field, another value and another status are breaks, unless they are listed as corrections', () => {
  for (const [before, after] of [
    [resultOf('a\nb'), resultOf('a')],
    [resultOf('{"a":1,"b":[]}'), resultOf('{"a":1}')],
    [resultOf('{"a":1}'), resultOf('{"a":"1"}')],
    [resultOf('[{"name":"a","n":1},{"name":"b","n":2}]'), resultOf('[{"name":"a","n":2},{"name":"b","n":1}]')],
    [resultOf(''), resultOf('', 1)],
  ] as const) {
    assert.equal(findBreaks(before, after, [{ step: /topic create/, value: /./, reason: '' }]).length, 1);
    assert.deepEqual(findBreaks(before, after, [{ step: /topic list/, value: /./, reason: '' }]), []);
  }
});

test('new commands, fields and elements, and reworded messages, are not breaks', () => {
  assert.deepEqual(findBreaks(resultOf('', 2), resultOf('a')), []);
  assert.deepEqual(
    findBreaks(resultOf('[{"name":"b","message":"x"}]'), resultOf('[{"name":"a"},{"name":"b","message":"y","n":1}]')),
    [],
  );
});
