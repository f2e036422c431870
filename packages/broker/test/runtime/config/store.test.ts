/** Tests the object store's config keys and their aliases. Nothing is contacted. */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { effectiveSettings, loadConfig, type LoadedConfig } from '../../../src/load-config.ts';

const aivenSettings = [
  'rsm.config.storage.s3.bucket.name=events',
  'rsm.config.key.prefix=kafka/prod/',
  'rsm.config.storage.s3.region=eu-north-1',
  'rsm.config.storage.s3.endpoint.url=http://127.0.0.1:9000',
  'rsm.config.storage.s3.path.style.access.enabled=true',
  'rsm.config.storage.aws.access.key.id=the-id',
  'rsm.config.storage.aws.secret.access.key=the-secret',
  'rsm.config.storage.aws.session.token=the-token',
  'rsm.config.upload.rate.limit.bytes.per.second=1048576',
];

function load(sets: readonly string[], env: Record<string, string> = {}): Extract<LoadedConfig, { ok: true }> {
  const loaded = loadConfig({ env, sets });
  assert.ok(loaded.ok, JSON.stringify(loaded));
  return loaded;
}

test('there is no store by default, whatever the AWS variables say', () => {
  assert.equal(load([], { AWS_ACCESS_KEY_ID: 'incomplete', AWS_ENDPOINT_URL: 'malformed' }).config.store, null);
});

test('a path is a directory store, and S3 settings beside it cause a warning', () => {
  const { config, warnings } = load(['jackdaw.store.region=eu-north-1'], { JACKDAW_STORE_URL: 'objects' });
  assert.deepEqual(config.store, { kind: 'directory', path: resolve('objects') });
  assert.match(warnings.join('\n'), /is a directory: jackdaw.store.region/);
});

test("Aiven's keys configure the store when tiered storage is enabled, and their secrets stay hidden", () => {
  const { config, sources } = load([...aivenSettings, 'remote.log.storage.system.enable=true']);
  assert.deepEqual(config.store, {
    kind: 's3',
    bucket: 'events',
    prefix: 'kafka/prod',
    region: 'eu-north-1',
    endpoint: 'http://127.0.0.1:9000',
    isAmazon: false,
    isPathStyle: true,
    credentials: { kind: 'static', accessKeyId: 'the-id', secretAccessKey: 'the-secret', sessionToken: 'the-token' },
  });
  assert.equal(config.view.number('remote.log.manager.copy.max.bytes.per.second'), 1_048_576);
  assert.doesNotMatch(JSON.stringify(effectiveSettings(config.view, sources)), /the-(id|secret|token)/);
});

test("Aiven's keys alone configure no store, and cause a warning", () => {
  const { config, warnings } = load(aivenSettings);
  assert.equal(config.store, null);
  assert.match(warnings.join('\n'), /ignored without remote.log.storage.system.enable=true: rsm.config.storage.s3.bucket.name/);
});

test('a jackdaw.store key overrides its alias, with a warning', () => {
  const { config, warnings } = load([...aivenSettings, 'jackdaw.store.url=s3://other']);
  assert.equal(config.store?.kind === 's3' && config.store.bucket, 'other');
  assert.match(warnings.join('\n'), /bucket.name is ignored, because jackdaw.store.url is also set/);
});

test('an error names the key, and the alias that set it', () => {
  const sets = [...aivenSettings, 'remote.log.storage.system.enable=true', 'rsm.config.storage.s3.endpoint.url=localhost:9000'];
  const loaded = loadConfig({ env: {}, sets });
  assert.ok(!loaded.ok);
  assert.match(
    loaded.errors.join(),
    /^jackdaw.store.endpoint=localhost:9000 \(from rsm.config.storage.s3.endpoint.url .*must be a URL/,
  );
});

test("Aiven's keys for Azure and Google configure those stores, and their secrets stay hidden", () => {
  const tier = ['remote.log.storage.system.enable=true', 'rsm.config.key.prefix=kafka/'];
  const ofAzure = ['container.name=events', 'account.name=acme', 'account.key=theKey00'];
  const { config, sources } = load([...tier, ...ofAzure.map((setting) => `rsm.config.storage.azure.${setting}`)]);
  assert.deepEqual(config.store, {
    kind: 'azure',
    bucket: 'events',
    prefix: 'kafka',
    endpoint: 'https://acme.blob.core.windows.net',
    credentials: { kind: 'accountKey', account: 'acme', key: 'theKey00' },
  });
  assert.doesNotMatch(JSON.stringify(effectiveSettings(config.view, sources)), /theKey00/);
  const ofGoogle = ['rsm.config.storage.gcs.bucket.name=events', 'rsm.config.storage.gcs.credentials.default=true'];
  const { store } = load([...tier, ...ofGoogle], { GCE_METADATA_HOST: '127.0.0.1:1' }).config;
  assert.deepEqual(store?.kind === 'gcs' && store.credentials, { kind: 'instance', url: 'http://127.0.0.1:1' });
});

test("another cloud's keys do not change an S3 store, and cause a warning", () => {
  const others = ['rsm.config.storage.gcs.bucket.name=old', 'rsm.config.storage.gcs.endpoint.url=http://127.0.0.1:1'];
  const sets = [...others, ...aivenSettings, 'jackdaw.store.azure.account.name=acme', 'remote.log.storage.system.enable=true'];
  const { config, warnings } = load(sets);
  assert.equal(config.store?.kind === 's3' && config.store.endpoint, 'http://127.0.0.1:9000');
  for (const warning of [/gcs.bucket.name is ignored/, /with gs:\/\/: rsm\S*endpoint.url/, /is on S3: jackdaw.store.azure/]) {
    assert.match(warnings.join('\n'), warning);
  }
});

test('the store gets a proxy only from jackdaw.http.proxy, whose password stays hidden', () => {
  const [sets, url] = [[...aivenSettings, 'remote.log.storage.system.enable=true'], 'http://me:the-secret@127.0.0.1:1'];
  assert.equal(load(sets, { HTTPS_PROXY: url }).config.proxy, undefined);
  const { store } = load(sets, { HTTPS_PROXY: url, JACKDAW_HTTP_PROXY: 'env' }).config;
  assert.equal(store?.kind === 's3' && store.proxy?.https, url);
  const loaded = loadConfig({ env: {}, sets: [`jackdaw.http.proxy=${url}/path`] });
  assert.match(loaded.ok ? '' : loaded.errors.join(), /^jackdaw.http.proxy=\[hidden\] .*must be env, off or a URL/);
});

test('an error does not repeat a secret that was put into the wrong key', () => {
  const azure = ['url=az://box/k', 'azure.account.name=acct', 'azure.account.key=a2V5'];
  const google = ['url=gs://box/k'];
  const sas = '?sv=1&sig=TOPSECRET';
  const cases: readonly (readonly [readonly string[], string])[] = [
    [azure, `endpoint=https://acct.test${sas}`],
    [azure, 'endpoint=https://bob:TOPSECRET@acct.test'],
    [azure, `url=https://acct.test/box${sas}`],
    [azure, `url=az://box/k${sas}`],
    [azure, 'azure.account.name=AccountName=acct;AccountKey=TOPSECRET'],
    [azure, `azure.account.name=${'TOPSECRET'.padEnd(86, 'A')}==`],
    [google, 'url=gs://box/k?X-Goog-Signature=TOPSECRET'],
    [google, 'gcs.credentials.path={"private_key":"TOPSECRET"}'],
    [google, `gcs.credentials.path=${'ewogTOPSECRET'.padEnd(200, 'A')}`],
  ];
  for (const [others, mistake] of cases) {
    const loaded = loadConfig({ env: {}, sets: [...others, mistake].map((set) => `jackdaw.store.${set}`) });
    assert.ok(!loaded.ok, mistake);
    assert.ok(loaded.errors.join().startsWith(`jackdaw.store.${mistake.split('=')[0]}=`), loaded.errors.join());
    assert.doesNotMatch(loaded.errors.join(), /TOPSECRET/);
  }
});

test("a plug-in class for another cloud than the bucket's causes a warning, and does not switch the store", () => {
  const ofAzure = ['container.name=events', 'account.name=acme', 'account.key=a2V5'].map((setting) => `azure.${setting}`);
  const loadWith = (className: string): ReturnType<typeof load> => {
    const settings = [...ofAzure, 'gcs.bucket.name=events', `backend.class=io.aiven.kafka.tieredstorage.storage.${className}`];
    return load(['remote.log.storage.system.enable=true', ...settings.map((setting) => `rsm.config.storage.${setting}`)]);
  };
  const { config, warnings } = loadWith('gcs.GcsStorage');
  assert.equal(config.store?.kind, 'azure');
  assert.match(warnings.join('\n'), /names GcsStorage, but the store is on Azure, because \S+azure.container.name is set/);
  assert.doesNotMatch(loadWith('azure.AzureBlobStorage').warnings.join('\n'), /backend.class names/);
});

test("the plug-in's credentials file is named in the error, or in a warning if there are other credentials", () => {
  const sets = ['remote.log.storage.system.enable=true', 'rsm.config.storage.aws.credentials.file=/aws', ...aivenSettings];
  assert.match(load(sets).warnings.join('\n'), /are ignored.*: rsm.config.storage.aws.credentials.file/);
  const loaded = loadConfig({ env: {}, sets: sets.filter((set) => !set.includes('=the-')) });
  assert.match(loaded.ok ? '' : loaded.errors.join(), /does not read rsm.config.storage.aws.credentials.file; no S3 credentials/);
});
