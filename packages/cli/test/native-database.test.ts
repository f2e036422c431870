/** Tests that a broker refuses to start only on systems where its database would run without locks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandError } from '../src/failure.ts';
import { expectNativeDatabase } from '../src/native-database.ts';

test('ARM systems without glibc are rejected with a hint', () => {
  for (const arch of ['arm64', 'arm']) {
    assert.throws(
      () => expectNativeDatabase({ platform: 'linux', arch, glibc: undefined }),
      (error) => error instanceof CommandError && error.code === 'UNSUPPORTED_SYSTEM' && /with glibc/.test(error.hint ?? ''),
    );
    expectNativeDatabase({ platform: 'linux', arch, glibc: '2.36' });
  }
  expectNativeDatabase({ platform: 'linux', arch: 'x64', glibc: undefined });
  expectNativeDatabase({ platform: 'darwin', arch: 'arm64', glibc: undefined });
  expectNativeDatabase();
});
