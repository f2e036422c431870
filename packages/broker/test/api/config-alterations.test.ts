/** Tests altering several resources' configs in one request: result order, forwarding and log levels. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiError, configResourceTypes, MetadataImage, noError } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import { alterLoggers, describeLoggers } from '../../src/api/shared/broker-loggers.ts';
import { alterResources, checkResource, type AlteredResource } from '../../src/api/shared/config-alterations.ts';
import { createLogger } from '../../src/runtime/logging/logger.ts';
import { Loggers } from '../../src/runtime/logging/loggers.ts';

const topic = (resourceName: string): AlteredResource => ({ resourceType: configResourceTypes.topic, resourceName, configs: [] });

test('results keep the request order for both local and forwarded resources', async () => {
  const forwarded: string[] = [];
  const outcomes = await alterResources([topic('a'), topic('mine'), topic('b')], {
    handleLocally: ({ resourceName }) => (resourceName === 'mine' ? noError : null),
    forward: async (left) => {
      forwarded.push(...left.map(({ resourceName }) => resourceName));
      return left.map(({ resourceName }) => (resourceName === 'b' ? apiError('INVALID_CONFIG', 'bad') : noError));
    },
  });
  assert.deepEqual(forwarded, ['a', 'b']);
  assert.deepEqual(
    outcomes.map(({ resourceName, errorCode }) => [resourceName, errorCode]),
    [
      ['a', ErrorCode.NONE],
      ['mine', ErrorCode.NONE],
      ['b', ErrorCode.INVALID_CONFIG],
    ],
  );
});

test('a duplicate resource is rejected both times and not forwarded', async () => {
  const outcomes = await alterResources([topic('a'), topic('b'), topic('a')], {
    handleLocally: () => null,
    forward: async (left) => left.map(() => noError),
  });
  assert.deepEqual(
    outcomes.map(({ errorCode }) => errorCode),
    [ErrorCode.INVALID_REQUEST, ErrorCode.NONE, ErrorCode.INVALID_REQUEST],
  );
});

const brokerOne = { nodeId: 1, image: () => new MetadataImage() };

test('a broker accepts only its own resource and the cluster-wide default', () => {
  const broker = (resourceName: string) => ({ resourceType: configResourceTypes.broker, resourceName, configs: [] });
  assert.equal(checkResource(brokerOne, broker('')), null);
  assert.equal(checkResource(brokerOne, broker('1')), null);
  assert.equal(checkResource(brokerOne, broker('2'))?.errorMessage, 'Unexpected broker id, expected 1, but received 2');
  assert.equal(checkResource(brokerOne, broker('one'))?.errorMessage, 'Node id must be an integer, but it is: one');
  assert.equal(checkResource(brokerOne, { ...broker('1'), resourceType: 8 })?.errorMessage, 'Unknown resource type 8');
});

const set = (name: string, value: string) => ({ name, value, configOperation: 0 });
const remove = (name: string) => ({ name, value: null, configOperation: 1 });

/** Creates a broker's loggers and captures their output. */
function loggersAt(level: 'info' | 'silent'): { loggers: Loggers; lines: string[]; levelOf: (name: string) => string | null } {
  const lines: string[] = [];
  const destination = { write: (line: string) => lines.push(String((JSON.parse(line) as { msg: unknown }).msg)) };
  const loggers = new Loggers(createLogger({ nodeId: 1, level, format: 'json', destination }));
  return { loggers, lines, levelOf: (name) => describeLoggers(loggers, [name])[0]?.value ?? null };
}

test('log levels can be described, and are altered atomically', () => {
  const { loggers, levelOf } = loggersAt('info');
  assert.equal(levelOf('root'), 'INFO');
  const alter = (...alterations: Parameters<typeof alterLoggers>[1]) =>
    alterLoggers(loggers, alterations, { validateOnly: false });
  const unknown = alter(set('root', 'DEBUG'), set('other', 'INFO'));
  assert.equal(unknown.errorCode, ErrorCode.INVALID_CONFIG);
  assert.match(
    unknown.errorMessage ?? '',
    /^Logger other does not exist! Valid loggers are jackdaw\.EventLoop, kafka, kafka\.authorizer\.logger, kafka\.cluster\./,
  );
  assert.equal(levelOf('root'), 'INFO');
  assert.equal(alter(set('root', 'LOUD')).errorCode, ErrorCode.INVALID_CONFIG);
  assert.equal(alterLoggers(loggers, [set('root', 'DEBUG')], { validateOnly: true }).errorCode, ErrorCode.NONE);
  assert.equal(levelOf('root'), 'INFO');
  assert.equal(alter(set('root', 'DEBUG')).errorCode, ErrorCode.NONE);
  assert.equal(levelOf('root'), 'DEBUG');
  assert.equal(alter(remove('root')).errorMessage, 'Removing the log level of the root logger is not allowed');
});

test('a logger without its own level inherits the level of its parent', () => {
  const { loggers, lines, levelOf } = loggersAt('info');
  const write = (): string[] => {
    lines.length = 0;
    loggers.of('replicas').debug('replicas');
    loggers.of('controller').info('controller');
    loggers.of('requests').debug('requests');
    return [...lines];
  };
  const alter = (...alterations: Parameters<typeof alterLoggers>[1]): void => {
    assert.equal(alterLoggers(loggers, alterations, { validateOnly: false }).errorCode, ErrorCode.NONE);
  };
  assert.deepEqual(write(), ['controller']);
  // The example from Kafka's documentation.
  alter(set('kafka.server.ReplicaManager', 'DEBUG'), set('kafka.server.KafkaApis', 'WARN'));
  assert.deepEqual(write(), ['replicas', 'controller']);
  alter(set('org.apache.kafka', 'ERROR'), remove('kafka.server.ReplicaManager'));
  assert.deepEqual([levelOf('org.apache.kafka.controller'), levelOf('kafka.server.ReplicaManager')], ['ERROR', 'INFO']);
  assert.deepEqual(write(), []);
  alter(set('root', 'DEBUG'));
  assert.deepEqual(write(), ['replicas'], 'a line for each request comes only where just that is asked for');
  alter(set('kafka.request.logger', 'DEBUG'));
  assert.deepEqual(write(), ['replicas', 'requests']);
});

test('the silent log level turns off all loggers', () => {
  const { loggers, lines, levelOf } = loggersAt('silent');
  loggers.of('requests').error('x');
  assert.deepEqual(lines, []);
  assert.equal(levelOf('kafka.request.logger'), 'OFF');
});
