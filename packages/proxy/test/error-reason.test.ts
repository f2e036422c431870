/** Tests what an error message shows of a service's response. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printableReason, reasonIn, secretsOf } from '../src/index.ts';

test('the reason comes from JSON or plain text, and never from markup or other fields', () => {
  const cases = [
    ['{"error": "invalid_client", "error_description": "no such client", "access_token": "t"}', 'invalid_client: no such client'],
    ['{"error": {"code": 403, "message": "no permission"}}', 'no permission'],
    [' no healthy upstream\n', 'no healthy upstream'],
    ['\ufeff<html>blocked</html>', ''],
    ['{"error": "trunca', ''],
  ] as const;
  for (const [text, reason] of cases) assert.equal(reasonIn(text), reason);
});

test('the credentials in headers, the query and the form are hidden, as they were sent and decoded', () => {
  const login = Buffer.from('app:pass:word').toString('base64');
  const secrets = secretsOf({
    url: new URL('https://service.test/?sv=1&sig=a%2Bb%3D'),
    headers: { authorization: `Basic ${login}`, 'X-Amz-Security-Token': 'session-token' },
    form: 'client_id=app&client_secret=s&refresh_token=r%2F1',
  });
  const shown = printableReason(`app sent ${login} pass:word a%2Bb%3D a+b= Xsession-token s r/1`, secrets);
  assert.equal(shown, 'app sent [hidden] [hidden] [hidden] [hidden] X[hidden] [hidden] [hidden]');
});

test('a reason is one short line, and shortening it reveals no part of a secret', () => {
  assert.equal(printableReason('one\r\n\u001btwo', []), 'one two');
  assert.equal(printableReason(`${'x'.repeat(295)} a-long-secret`, ['a-long-secret']), `${'x'.repeat(295)} [hid`);
});
