/** Tests how errors are recognized, and what is kept of them. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { describeFailure } from '../src/describe-failure.ts';
import * as library from '../src/index.ts';
import { encodeData } from '../src/job-record.ts';

const copy = createRequire(import.meta.url)('../queue.cjs') as typeof library;
const { KafkaError, PostponeJobError, QueueError, RejectJobError, RetryJobError } = library;

test('instanceof accepts the errors of another copy of the library, and their subclasses', () => {
  class Declined extends copy.RejectJobError {
    override readonly name = 'Declined';
  }
  assert.notEqual(copy.RejectJobError, RejectJobError);
  assert.ok(new Declined('no') instanceof RejectJobError);
  assert.ok(new copy.PostponeJobError('429', { delay: 1 }) instanceof PostponeJobError);
  assert.ok(new copy.KafkaError(29) instanceof KafkaError);
  assert.ok(new copy.QueueError('USAGE', 'no') instanceof QueueError);
  assert.ok(!(new copy.RejectJobError('no') instanceof Declined));
  assert.ok(!(new copy.RetryJobError('no', { delay: 1 }) instanceof PostponeJobError));
});

test("another library's error with the same name is not mistaken for ours", () => {
  const named = (name: string, fields = {}): unknown => Object.assign(new Error('other'), { name }, fields);
  assert.ok(!(named('RejectJobError') instanceof RejectJobError));
  assert.ok(!(named('RetryJobError', { delayMs: 5 }) instanceof RetryJobError));
  assert.ok(!(named('KafkaError') instanceof KafkaError));
  assert.ok(
    !(Object.defineProperty(new Error('other'), 'name', { get: () => assert.fail('unreadable') }) instanceof RejectJobError),
  );
});

test("an error from another realm is not mistaken for a job's plain data", () => {
  assert.throws(() => encodeData(runInNewContext('({ error: Object.assign(new Error("lost"), { code: 1 }) })')), /Convert it/);
  assert.equal(encodeData(runInNewContext('({ list: [{}] })')), '{"list":[{}]}');
});

test('an error keeps its text, and its details have the code, the causes and their stacks', () => {
  const root = runInNewContext('Object.assign(new RangeError("no row"), { code: 23503 })') as Error;
  const error = Object.assign(new Error('cannot save', { cause: root }), { code: 'E_SAVE' });
  root.cause = error;
  assert.deepEqual(describeFailure(error), {
    errorMessage: 'Error: cannot save',
    errorDetails: {
      code: 'E_SAVE',
      causes: ['RangeError: no row (code 23503)'],
      stack: `${error.stack}\nCaused by: ${root.stack}`,
    },
  });
});

test("the text of Node's uninformative errors names their cause", () => {
  const aggregate = Object.assign(new AggregateError([new Error('connect ECONNREFUSED ::1:80')], ''), { code: 'ECONNREFUSED' });
  const texts = [aggregate, new TypeError('fetch failed', { cause: aggregate })].map((one) => describeFailure(one).errorMessage);
  assert.match(texts[0] ?? '', /^AggregateError: \(caused by Error: connect ECONNREFUSED/);
  assert.match(texts[1] ?? '', /^TypeError: fetch failed \(caused by .*ECONNREFUSED/);
});

test('long messages and chains leave room for every stack, and other objects are not expanded', () => {
  let error = new Error('x'.repeat(100_000), { cause: { password: 'secret' } });
  for (let i = 0; i < 3; i++) error = new Error('y'.repeat(100_000), { cause: error });
  const { stack = '', causes = [] } = describeFailure(error).errorDetails ?? {};
  assert.ok(stack !== null && stack.length <= 6_000);
  assert.equal(stack.match(/\.\.\.\n    at /g)?.length, 4);
  assert.equal(causes.at(-1), 'an object that is not an Error');
  const hostile = Object.defineProperty(new Error('kept'), 'cause', { get: () => assert.fail('unreadable') });
  assert.deepEqual(describeFailure(hostile), { errorMessage: 'Error: kept' });
});
