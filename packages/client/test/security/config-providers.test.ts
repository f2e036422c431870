/** Tests config providers, their parameters and errors, and the expansion of Java system properties in JAAS files. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigProviders } from '../../src/security/config-providers.ts';
import { parseJaasLine } from '../../src/security/jaas.ts';
import { expandJavaProperties, javaProperties } from '../../src/security/java-properties.ts';

const kafkas = 'org.apache.kafka.common.config.provider';
const files: Readonly<Record<string, string>> = {
  '/s/admin': 'right\n',
  '/s/cert.pem': 'a\nb\n',
  '/p': 'user=me\npassword=p\\=w\na\\:b=c\n',
  '/odd:name': 'key=v',
  '/s/symbols': 'a"b\'c\\td\r\n" user_x="$&\\\n',
};
const env = { HOST: 'b1.example', SECRET: '${env:HOST}', EMPTY: '' };

function readFile(path: string): string {
  const text = files[path];
  if (text === undefined) throw new Error('ENOENT');
  return text;
}

function providers(settings: Record<string, string> = {}, variables: Record<string, string> = env): ConfigProviders {
  return new ConfigProviders(new Map(Object.entries(settings)), { env: variables, readFile });
}

function valueOf(text: string, settings?: Record<string, string>): string {
  const resolved = providers(settings).resolve(text);
  assert.ok(resolved.ok, resolved.ok ? '' : resolved.error);
  return resolved.value;
}

function errorOf(text: string, settings?: Record<string, string>, variables?: Record<string, string>): string {
  const resolved = providers(settings, variables).resolve(text);
  assert.ok(!resolved.ok, `${text} was taken`);
  return resolved.error;
}

test('the env, file and directory providers are available by default', () => {
  assert.equal(valueOf('EXTERNAL://${env:HOST}:9092'), 'EXTERNAL://b1.example:9092');
  assert.equal(valueOf('${env:EMPTY}'), '');
  assert.equal(valueOf('${file:/p:password}'), 'p=w');
  assert.equal(valueOf('${directory:/s:admin}'), 'right');
  assert.equal(valueOf('${file:/s/cert.pem}'), 'a\nb');
  assert.equal(valueOf('x ${HOST} $HOST ${ {"a:b"} {}'), 'x ${HOST} $HOST ${ {"a:b"} {}');
});

test('resolved values are not resolved recursively', () => {
  assert.equal(valueOf('${env:SECRET}'), '${env:HOST}');
});

test('paths and keys may contain colons', () => {
  assert.equal(valueOf('${file:/p:a:b}'), 'c');
  assert.equal(valueOf('${file:/odd:name:key}'), 'v');
});

test('config.providers names the providers, and their parameters restrict them', () => {
  const named = {
    'config.providers': 'secrets, dir,vars',
    'config.providers.secrets.class': `${kafkas}.FileConfigProvider`,
    'config.providers.secrets.param.allowed.paths': '/p,/other',
    'config.providers.dir.class': `${kafkas}.DirectoryConfigProvider`,
    'config.providers.dir.param.allowed.paths': '/s/',
    'config.providers.vars.class': `${kafkas}.EnvVarConfigProvider`,
    'config.providers.vars.param.allowlist.pattern': 'HO.+',
  };
  assert.equal(valueOf('${secrets:/p:user}/${dir:/s:admin}/${vars:HOST}', named), 'me/right/b1.example');
  assert.match(errorOf('${secrets:/s/admin:x}', named), /secrets\.param\.allowed\.paths=\/p,\/other does not allow \/s\/admin/);
  assert.match(errorOf('${secrets:/p/../s/admin}', named), /does not allow/);
  assert.match(errorOf('${dir:/sibling:admin}', named), /does not allow \/sibling\/admin/);
  assert.match(errorOf('${dir:/s:../p}', named), /is not a valid file name/);
  assert.match(errorOf('${vars:SECRET}', named), /allowlist\.pattern=HO\.\+ does not allow it/);
  const java = { ...named, 'config.providers.vars.param.allowlist.pattern': String.raw`(?i)\Qx\E` };
  assert.match(errorOf('${vars:HOST}', java), /is not a supported regular expression/);
});

test('an unresolvable reference causes an error with a remedy that does not leak the password', () => {
  const vault = { 'config.providers': 'vault,new', 'config.providers.vault.class': 'com.example.VaultConfigProvider' };
  assert.match(errorOf('${env:NONE}'), /the environment variable NONE is not set/);
  assert.match(errorOf('${file:/none:x}'), /cannot read \/none \(ENOENT\)/);
  assert.match(errorOf('${file:/p:none}'), /\/p has no entry none/);
  assert.match(errorOf('${directory:/s}'), /\$\{directory:\/path:file\}/);
  assert.match(errorOf('${HOST:-localhost}'), /shell variables are not expanded here; use \$\{env:HOST\}/);
  assert.match(errorOf('${vault:x:y}', vault), /com\.example\.VaultConfigProvider is a Java class.*FileConfigProvider/);
  assert.match(errorOf('${new:x:y}', vault), /config\.providers\.new\.class is not set/);
  const unknown = errorOf('abc${d:hunter2}');
  assert.match(unknown, /unknown config provider d; use \$\{env:NAME\}/);
  assert.doesNotMatch(unknown, /hunter2|abc/);
});

test('org.apache.kafka.automatic.config.providers also restricts the default providers', () => {
  const options = { KAFKA_OPTS: '-Xmx1g -Dorg.apache.kafka.automatic.config.providers=none', HOST: 'h' };
  assert.match(errorOf('${env:HOST}', {}, options), /automatic\.config\.providers=none does not allow/);
});

test('untrusted text can use only the providers that the operator declared', () => {
  const sources = { env, readFile };
  const closed = new ConfigProviders(new Map(), sources, { hasDefaults: false });
  for (const text of ['${env:HOST}', '${file:/p:user}', '${file:/s/admin}', '${directory:/s:admin}']) {
    assert.equal(closed.resolve(text).ok, false, text);
  }
  const declared = new Map([
    ['config.providers', 'env'],
    ['config.providers.env.class', `${kafkas}.EnvVarConfigProvider`],
  ]);
  const open = new ConfigProviders(declared, sources, { hasDefaults: false });
  assert.deepEqual(open.resolve('${env:HOST}'), { ok: true, value: 'b1.example', isSame: false });
  assert.equal(open.resolve('${file:/p:user}').ok, false);
});

test('resolved values in a message are replaced with their references, even if truncated', () => {
  const long = 'x'.repeat(200);
  const one = providers({}, { LONG: long, WORD: 'hunter2' });
  assert.ok(one.resolve('${env:LONG} ${env:WORD}').ok);
  assert.equal(one.hide(`a=hunter2, b=${long}, c=${long.slice(0, 80)}…`), 'a=${env:WORD}, b=${env:LONG}, c=${env:LONG}…');
});

test('JAAS files expand the system properties set in KAFKA_OPTS and similar variables', () => {
  const options = { JAVA_TOOL_OPTIONS: '-Da=1', KAFKA_OPTS: '-Xmx1g -Da=2 -Dadmin.password=right -Dquoted="x y" -Dflag' };
  assert.deepEqual(
    [...javaProperties(options)],
    [
      ['a', '2'],
      ['admin.password', 'right'],
      ['quoted', 'x y'],
      ['flag', ''],
    ],
  );
  const variables = { ...env, ...options };
  const expand = (text: string): ReturnType<typeof expandJavaProperties> =>
    expandJavaProperties(text, variables, (reference) => providers().resolve(reference));
  const value = (text: string): string => {
    const expanded = expand(text);
    return expanded.ok ? expanded.value : expanded.error;
  };
  assert.equal(value('<${admin.password}> ${/} ${{a}} ${env:HOST} ${'), '<right> / ${{a}} b1.example ${');
  assert.match(value('${none}'), /refers to a Java system property that is not set; add -DNAME=… to KAFKA_OPTS/);
  assert.match(value('${vault:x}'), /unknown config provider vault/);
});

test('the jaas provider puts any password into a quoted JAAS string', () => {
  const { options } = parseJaasLine(valueOf(`Module required a="\${jaas:/s:symbols}" b='\${jaas:/s:symbols}';`));
  const password = valueOf('${directory:/s:symbols}');
  assert.deepEqual(Object.fromEntries(options), { a: password, b: password });
  const declared = { 'config.providers': 'jaas', 'config.providers.jaas.class': `${kafkas}.DirectoryConfigProvider` };
  assert.equal(valueOf('${jaas:/s:symbols}', declared), password);
});
