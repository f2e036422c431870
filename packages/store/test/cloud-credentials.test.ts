/** Tests the settings and credentials of Azure and Google. All services are mocks, and defaults are checked only as values. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, verify } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { resolveStoreSettings, type StoreOptions, type StoreSettings } from '../src/index.ts';
import { CredentialProvider } from '../src/s3/credential-provider.ts';
import { openWith, startMock, writeSecret, type MockServer } from './mock-server.ts';
import { rejectsAs } from './store-contract.ts';

const [az, gs] = ['az://events/kafka', 'gs://events/kafka'];
const keyPair = generateKeyPairSync('rsa', { modulusLength: 1024 });
const serviceAccount = {
  type: 'service_account',
  client_email: 'broker@example.test',
  private_key: keyPair.privateKey.export({ type: 'pkcs8', format: 'pem' }),
};
const workload = { AZURE_FEDERATED_TOKEN_FILE: 'token', AZURE_CLIENT_ID: 'client', AZURE_TENANT_ID: 'tenant' };

function settingsOf(options: StoreOptions, env: Record<string, string> = {}): Extract<StoreSettings, { kind: 'azure' | 'gcs' }> {
  const resolved = resolveStoreSettings(options, env);
  assert.ok(resolved.ok && (resolved.settings.kind === 'azure' || resolved.settings.kind === 'gcs'), JSON.stringify(resolved));
  return resolved.settings;
}

/** A store that accepts every deletion, unless its token is `expired`. */
function startStore(t: TestContext): Promise<MockServer> {
  return startMock(t, ({ headers }, response) =>
    response.writeHead(headers.authorization === 'Bearer expired' ? 401 : 202).end(),
  );
}

/** A token endpoint that records its forms, and names each token after a field of the form. */
async function startTokenEndpoint(t: TestContext, field: string): Promise<MockServer & { forms: Record<string, string>[] }> {
  const forms: Record<string, string>[] = [];
  const mock = await startMock(t, async (request, response) => {
    const form = Object.fromEntries(new URLSearchParams(await text(request)));
    forms.push(form);
    response.end(JSON.stringify({ access_token: form[field], expires_in: 3_599 }));
  });
  return { ...mock, forms };
}

function tokensSentTo({ requests }: MockServer): (string | undefined)[] {
  return requests.map(({ headers }) => headers.authorization?.replace('Bearer ', ''));
}

test('the default endpoints are the public clouds', () => {
  const { endpoint, credentials } = settingsOf({ url: az, azureAccountName: 'acme' }, workload);
  assert.equal(endpoint, 'https://acme.blob.core.windows.net');
  assert.equal('tokenUrl' in credentials && credentials.tokenUrl, 'https://login.microsoftonline.com/tenant/oauth2/v2.0/token');
  assert.deepEqual(settingsOf({ url: gs, gcsUsesDefaultCredentials: true }), {
    kind: 'gcs',
    bucket: 'events',
    prefix: 'kafka',
    endpoint: 'https://storage.googleapis.com',
    credentials: { kind: 'instance', url: 'http://metadata.google.internal' },
  });
});

test("Azure's credentials come from the options, then the environment's keys, a workload identity and a client secret", () => {
  const secret = {
    AZURE_STORAGE_ACCOUNT: 'acme',
    AZURE_CLIENT_SECRET: 's',
    AZURE_CLIENT_ID: 'client',
    AZURE_TENANT_ID: 'tenant',
  };
  const all = { ...secret, ...workload, AZURE_STORAGE_KEY: 'a2V5' };
  const kinds = [secret, { ...secret, ...workload }, all].map((env) => settingsOf({ url: az }, env).credentials.kind);
  assert.deepEqual(kinds, ['clientSecret', 'workloadIdentity', 'accountKey']);
  assert.deepEqual(settingsOf({ url: az, azureSasToken: '?sv=1&sig=s' }, all).credentials, { kind: 'sas', query: 'sv=1&sig=s' });
});

test('a connection string supplies the account, its key and its cloud', () => {
  const azureConnectionString = 'DefaultEndpointsProtocol=https;AccountName=acme;AccountKey=a2V5cw==;EndpointSuffix=core.test';
  const { endpoint, credentials } = settingsOf({ url: az, azureConnectionString });
  assert.deepEqual(
    [endpoint, credentials],
    ['https://acme.blob.core.test', { kind: 'accountKey', account: 'acme', key: 'a2V5cw==' }],
  );
});

test('wrong settings are rejected with the option to change, and there is no fallback to a metadata service', () => {
  const acme = { url: az, azureAccountName: 'acme' };
  const cases: [StoreOptions, Record<string, string>, keyof StoreOptions, RegExp][] = [
    [acme, { AZURE_CLIENT_ID: 'client' }, 'azureAccountKey', /no Azure credentials/],
    [{ url: az, azureAccountKey: 'a2V5' }, {}, 'azureAccountName', /name of the storage account/],
    [{ url: 'az://acme.blob.test/events' }, {}, 'url', /must be az:\/\/CONTAINER/],
    [{ ...acme, azureAccountName: 'other.test/' }, workload, 'azureAccountName', /3 to 24 lowercase/],
    [{ ...acme, azureAccountKey: 'a-secret!' }, {}, 'azureAccountKey', /in base64/],
    [
      { ...acme, azureSasToken: 'https://acme.test/events?sv=1&sig=a-secret' },
      {},
      'azureSasToken',
      /without the rest of the URL/,
    ],
    [{ ...acme, azureAccountKey: 'a2V5', azureSasToken: 'sig=s' }, {}, 'azureSasToken', /keep only one/],
    [{ ...acme, azureAccountKey: 'a2V5', azureClientId: 'client' }, {}, 'azureClientId', /the store uses a key/],
    [{ ...acme, azureConnectionString: 'a-secret' }, {}, 'azureConnectionString', /must contain AccountKey/],
    [{ ...acme, azureConnectionString: 'AccountName=other;AccountKey=a2V5' }, {}, 'azureAccountName', /for the account other/],
    [acme, { AZURE_FEDERATED_TOKEN_FILE: 'token' }, 'azureClientId', /without AZURE_CLIENT_ID/],
    [{ url: gs }, { GCE_METADATA_HOST: '127.0.0.1:1' }, 'gcsCredentialsPath', /no Google credentials/],
    [{ url: gs }, { GOOGLE_APPLICATION_CREDENTIALS: 'missing.json' }, 'gcsCredentialsPath', /cannot be read/],
    [{ url: gs, gcsCredentialsPath: '{"private_key": "a-secret"}' }, {}, 'gcsCredentialsPath', /by its path/],
    [{ url: gs, gcsCredentialsJson: '{"private_key": a-secret' }, {}, 'gcsCredentialsJson', /is not a Google key/],
    [
      { url: gs, gcsCredentialsJson: '{"type": "external_account"}' },
      {},
      'gcsCredentialsJson',
      /unsupported type external_account/,
    ],
    [
      { url: gs, gcsCredentialsJson: JSON.stringify({ ...serviceAccount, private_key: 'a-secret' }) },
      {},
      'gcsCredentialsJson',
      /no valid/,
    ],
  ];
  for (const [options, env, option, error] of cases) {
    const resolved = resolveStoreSettings(options, env);
    assert.ok(!resolved.ok, String(error));
    assert.equal(resolved.option, option);
    assert.match(resolved.error, error);
    assert.doesNotMatch(resolved.error, /a-secret/);
  }
});

test("AKS: the pod's token is exchanged once, and read again after the store has rejected the access token", async (t) => {
  const [server, entra] = [await startStore(t), await startTokenEndpoint(t, 'client_assertion')];
  const tokenFile = writeSecret(t, 'expired\n');
  const env = { ...workload, AZURE_FEDERATED_TOKEN_FILE: tokenFile, AZURE_AUTHORITY_HOST: `${entra.url}/` };
  const store = openWith(t, { url: az, endpoint: server.url }, env);
  await rejectsAs('denied', store.delete('a'));
  writeFileSync(tokenFile, 'rotated');
  await Promise.all([store.delete('a'), store.delete('b')]);
  assert.deepEqual(tokensSentTo(server), ['expired', 'expired', 'rotated', 'rotated']);
  assert.equal(entra.requests[0]?.url, '/tenant/oauth2/v2.0/token');
  assert.deepEqual(entra.forms.slice(2), [
    {
      grant_type: 'client_credentials',
      client_id: 'client',
      scope: 'https://storage.azure.com/.default',
      client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
      client_assertion: 'rotated',
    },
  ]);
});

test("a wrong client secret is denied with Entra ID's reason", async (t) => {
  const { url } = await startMock(t, async (request, response) => {
    const isSent = (await text(request)).includes('client_secret=wrong');
    response.writeHead(401).end(JSON.stringify({ error: 'invalid_client', error_description: isSent && 'AADSTS7000215' }));
  });
  const env = { AZURE_CLIENT_SECRET: 'wrong', AZURE_CLIENT_ID: 'client', AZURE_TENANT_ID: 'tenant', AZURE_AUTHORITY_HOST: url };
  await rejectsAs('denied', openWith(t, { url: az, endpoint: url }, env).get('a'), /HTTP 401 invalid_client: AADSTS7000215$/);
});

test("Azure's metadata service may be updating, and may return a cached token that is about to expire", async (t) => {
  const server = await startStore(t);
  const metadata = await startMock(t, ({ headers }, response, number) => {
    const endSeconds = Math.floor(Date.now() / 1_000) + (number === 2 ? 5 : 3_600);
    const token = { access_token: `token-${number}`, expires_in: '86400', expires_on: String(endSeconds) };
    response.writeHead(number === 1 || headers['metadata'] !== 'true' ? 410 : 200).end(JSON.stringify(token));
  });
  const store = openWith(t, { url: az, endpoint: server.url, instanceMetadataUrl: metadata.url, azureClientId: 'client' });
  await rejectsAs('unavailable', store.delete('a'), /HTTP 410/);
  for (const key of ['a', 'b', 'c']) await store.delete(key);
  assert.deepEqual(tokensSentTo(server), ['token-2', 'token-3', 'token-3']);
  const query = 'api-version=2018-02-01&resource=https%3A%2F%2Fstorage.azure.com%2F&client_id=client';
  assert.equal(metadata.requests[0]?.url, `/metadata/identity/oauth2/token?${query}`);
});

test("a Google service account's key signs the request for a token, always with the public audience", async (t) => {
  const [server, tokens] = [await startStore(t), await startTokenEndpoint(t, 'assertion')];
  const env = { GOOGLE_APPLICATION_CREDENTIALS: writeSecret(t, JSON.stringify({ ...serviceAccount, token_uri: tokens.url })) };
  await openWith(t, { url: gs, endpoint: server.url }, env).delete('a');
  assert.equal(tokens.forms[0]?.['grant_type'], 'urn:ietf:params:oauth:grant-type:jwt-bearer');
  const [header, claims = '', signature = ''] = tokensSentTo(server)[0]?.split('.') ?? [];
  assert.ok(verify('sha256', Buffer.from(`${header}.${claims}`), keyPair.publicKey, Buffer.from(signature, 'base64url')));
  const { iss, aud, scope } = JSON.parse(Buffer.from(claims, 'base64url').toString()) as Record<string, unknown>;
  assert.deepEqual(
    [iss, aud, scope],
    [serviceAccount.client_email, 'https://oauth2.googleapis.com/token', 'https://www.googleapis.com/auth/devstorage.read_write'],
  );
});

test("a Google key file is read again for each token, and may hold an access token or a user's login", async (t) => {
  const [server, tokens] = [await startStore(t), await startTokenEndpoint(t, 'refresh_token')];
  const gcsCredentialsPath = writeSecret(t, '{"access_token": "expired"}');
  const store = openWith(t, { url: gs, endpoint: server.url, gcsCredentialsPath });
  await rejectsAs('denied', store.delete('a'));
  const login = { type: 'authorized_user', client_id: 'id', client_secret: 's', refresh_token: 'user', token_uri: tokens.url };
  writeFileSync(gcsCredentialsPath, JSON.stringify(login));
  await store.delete('a');
  assert.deepEqual(tokensSentTo(server), ['expired', 'expired', 'user']);
});

test('the stores and the token endpoints are reached through the proxy, and metadata services directly', async (t) => {
  const credentials = {
    access_token: 'token',
    expires_in: 3_599,
    AccessKeyId: 'id',
    SecretAccessKey: 's',
    Expiration: '2100-01-01',
  };
  const [metadata, proxyServer] = [
    await startMock(t, (_request, response) => response.end(JSON.stringify(credentials))),
    await startMock(t, (_request, response) => response.end(JSON.stringify(credentials))),
  ];
  const proxy = { http: proxyServer.url, https: proxyServer.url, exceptions: [] };
  const endpoint = 'http://127.0.0.1:1';
  for (const url of [gs, az, 's3://events/kafka']) {
    await openWith(t, { url, endpoint, instanceMetadataUrl: metadata.url }, {}, proxy).delete('a');
  }
  await new CredentialProvider({ kind: 'container', url: metadata.url, token: null, tokenFile: null }, Date.now, proxy).get();
  const tokenFile = writeSecret(t, 'token');
  const env = { ...workload, AZURE_FEDERATED_TOKEN_FILE: tokenFile, AZURE_AUTHORITY_HOST: endpoint };
  await openWith(t, { url: az, endpoint }, env, proxy).delete('b');
  const sts = { kind: 'webIdentity', stsUrl: `${endpoint}/sts`, roleArn: 'arn:role', sessionName: 's', tokenFile } as const;
  await rejectsAs('unavailable', new CredentialProvider(sts, Date.now, proxy).get(), /has no access key/);
  assert.deepEqual(
    proxyServer.requests.map(({ url }) => url?.replace(endpoint, '')),
    [
      '/storage/v1/b/events/o/kafka%2Fa',
      '/events/kafka/a',
      '/events/kafka/a',
      '/tenant/oauth2/v2.0/token',
      '/events/kafka/b',
      '/sts',
    ],
  );
  const [ofGoogle] = metadata.requests;
  assert.equal(ofGoogle?.url, '/computeMetadata/v1/instance/service-accounts/default/token');
  assert.equal(ofGoogle.headers['metadata-flavor'], 'Google');
});

test("a proxy's 401 for a wrong password is not reported as the store's", async (t) => {
  const { url } = await startMock(t, (_request, response) => response.writeHead(401, { 'www-authenticate': 'Basic' }).end());
  const store = openWith(t, { url: gs, endpoint: 'http://127.0.0.1:1' }, {}, { http: url, https: url, exceptions: [] });
  await rejectsAs('unavailable', store.delete('a'), /the proxy requires a valid user name and password/);
});

for (const url of [gs, az, 's3://events/kafka']) {
  test(`${url}: an upload is repeated once with new credentials after a 401, and the error hides them`, async (t) => {
    const metadata = await startMock(t, (_request, response, number) => {
      const token = `a-secret-${number}`;
      const ofAws = { AccessKeyId: 'id', SecretAccessKey: 's', Token: token, Expiration: '2100-01-01' };
      response.end(JSON.stringify({ access_token: token, expires_in: 3_599, ...ofAws }));
    });
    const tokens: string[] = [];
    const server = await startMock(t, async (request, response, number) => {
      const { headers } = request;
      tokens.push(String(headers['x-amz-security-token'] ?? headers.authorization));
      const isComplete = (await text(request)).includes('content');
      if (number !== 2 || !isComplete) return response.writeHead(401).end(`rejected ${tokens.at(-1)}`);
      return response.writeHead(200, { etag: '"1"' }).end(JSON.stringify({ size: '7', generation: '1', updated: '2030-01-01' }));
    });
    const store = openWith(t, { url, endpoint: server.url, instanceMetadataUrl: metadata.url });
    assert.deepEqual(await store.put('a', Buffer.from('content')), { etag: '"1"' });
    assert.notEqual(tokens[0], tokens[1]);
    await rejectsAs('denied', store.delete('a'), /HTTP 401 rejected (Bearer )?\[hidden\]$/);
    assert.equal(tokens.length, 4);
    assert.ok([...metadata.requests, ...server.requests].every(({ headers }) => headers['user-agent'] === 'jackdaw'));
  });
}

test('a request with a SAS token is not repeated after a 401', async (t) => {
  const { url, requests } = await startMock(t, (_request, response) => response.writeHead(401).end());
  await rejectsAs('denied', openWith(t, { url: az, endpoint: url, azureSasToken: 'sig=s' }).get('a'));
  assert.equal(requests.length, 1);
});

test("a credential service's reason is reported in any format, without the secret that it was sent", async (t) => {
  const cases = [
    ['no such service account', /HTTP 400 no such service account$/],
    ['{"code": "Denied", "message": "no role for a-secret"}', /HTTP 400 no role for \[hidden\]$/],
    ['<Error><Code>Bad</Code><Message>a-secret is wrong</Message></Error>', /HTTP 400 Bad: \[hidden\] is wrong$/],
  ] as const;
  const { url } = await startMock(t, (_request, response, number) => response.writeHead(400).end(cases[number - 1]?.[0]));
  const provider = new CredentialProvider({ kind: 'container', url, token: 'a-secret', tokenFile: null });
  for (const [, message] of cases) await rejectsAs('denied', provider.get(), message);
});

test("Azure's failed authentication is reported with its cause, but without the signed text", async (t) => {
  const cases = [
    ['Signature not valid in the specified time frame: Expiry [2020]', /AuthenticationFailed: Signature not valid .*\[2020\]$/],
    ["Request date header too old: 'Wed, 01 Jan 2020'", /check this machine's clock$/],
    ['Signature did not match. String to sign used was rwdl', /AuthenticationFailed: the signature does not match[^.]*token$/],
  ] as const;
  const { url } = await startMock(t, (_request, response, number) => {
    const detail = `<AuthenticationErrorDetail>${cases[number - 1]?.[0]}</AuthenticationErrorDetail>`;
    response.writeHead(403).end(`<Error><Code>AuthenticationFailed</Code><Message>check the header</Message>${detail}</Error>`);
  });
  const store = openWith(t, { url: az, endpoint: url, azureSasToken: 'sig=a-secret' });
  for (const [, message] of cases) await rejectsAs('denied', store.get('a'), message);
});

test('an expired SAS token is accepted with a warning', () => {
  const warnings: string[] = [];
  for (const expiry of ['se=2020-02-01T00%3A00%3A00Z', 'se=2999-01-01', 'si=policy']) {
    const options = { url: az, azureAccountName: 'acme', azureSasToken: `${expiry}&sig=a-secret` };
    assert.ok(resolveStoreSettings(options, {}, (warning) => void warnings.push(warning)).ok);
  }
  assert.deepEqual(warnings, ["the store's SAS token expired at 2020-02-01T00:00:00.000Z; replace it"]);
});
