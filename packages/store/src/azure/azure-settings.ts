/**
 * Finds the account, the endpoint and the credentials of an Azure Blob Storage container. The options come first, then the keys
 * in the environment, a workload identity and a client secret.
 *
 * Azure's SDKs fall back on the machine's metadata service. That would silently give the broker the identity of its host, so here
 * it is used only if its URL is configured.
 */
import {
  expectAtMostOne,
  parseEndpoint,
  readVariable,
  SettingError,
  type BucketLocation,
  type BucketSettings,
  type Environment,
  type OptionName,
  type StoreOptions,
} from '../setting-values.ts';

export interface AzureSettings extends BucketSettings {
  readonly kind: 'azure';
  readonly credentials: AzureCredentials;
}

export type AzureCredentials =
  | { readonly kind: 'accountKey'; readonly account: string; readonly key: string }
  /** A shared access signature, as a query string without its question mark. */
  | { readonly kind: 'sas'; readonly query: string }
  | AzureTokenSource;

export type AzureTokenSource =
  /** Exchanges the token of a Kubernetes service account at Entra ID, as on AKS. */
  | { readonly kind: 'workloadIdentity'; readonly tokenUrl: string; readonly clientId: string; readonly tokenFile: string }
  | { readonly kind: 'clientSecret'; readonly tokenUrl: string; readonly clientId: string; readonly secret: string }
  /** A virtual machine's managed identity. `clientId` selects a user-assigned one. */
  | { readonly kind: 'instance'; readonly url: string; readonly clientId: string | null };

/** A text, with the option to report if it is wrong and its name in that message. */
interface Given {
  readonly value: string;
  readonly option: OptionName;
  readonly subject: string;
}

/** The fields of a connection string, by their names in lowercase. */
type ConnectionString = ReadonlyMap<string, Given>;

const credentialOptions = ['azureConnectionString', 'azureAccountKey', 'azureSasToken', 'instanceMetadataUrl'] as const;
const defaultAuthority = 'https://login.microsoftonline.com';

export function azureSettings(
  location: BucketLocation,
  options: StoreOptions,
  env: Environment,
  warn: (message: string) => void,
): AzureSettings {
  if (!/^(?=.{3,63}$)[a-z0-9]+(-[a-z0-9]+)*$/.test(location.bucket)) {
    throw new SettingError(
      'url',
      'it must be az://CONTAINER/PREFIX, with 3 to 63 lowercase letters, digits and hyphens as the container',
    );
  }
  expectAtMostOne(options, credentialOptions);
  const isConfigured = credentialOptions.some((name) => (options[name] ?? null) !== null);
  const keysEnv = isConfigured ? {} : env;
  const connection = parseConnectionString(givenOf(options, 'azureConnectionString', keysEnv, 'AZURE_STORAGE_CONNECTION_STRING'));
  const account = accountOf(options, env, connection);
  const key = connection.get('accountkey') ?? givenOf(options, 'azureAccountKey', keysEnv, 'AZURE_STORAGE_KEY');
  const sas = connection.get('sharedaccesssignature') ?? givenOf(options, 'azureSasToken', keysEnv, 'AZURE_STORAGE_SAS_TOKEN');
  const endpoint = endpointOf(options, connection, account);
  const keys = (key && accountKey(key, account)) ?? (sas && signature(sas));
  const credentials = keys ?? managedIdentity(options, env) ?? entraApplication(options, env);
  if (credentials === null) {
    throw new SettingError(
      'azureAccountKey',
      'no Azure credentials were found: set an account key, or another source in ' +
        'docs/operate/object-storage.md#azure-blob-storage',
    );
  }
  if (keys !== null && (options.azureClientId ?? null) !== null) {
    throw new SettingError('azureClientId', 'it selects a managed identity, but the store uses a key or a SAS token; remove it');
  }
  const expiryMs = credentials.kind === 'sas' ? Date.parse(new URLSearchParams(credentials.query).get('se') ?? '') : Infinity;
  // This is no error, because a broker serves its local records without the store.
  if (expiryMs <= Date.now()) warn(`the store's SAS token expired at ${new Date(expiryMs).toISOString()}; replace it`);
  return { kind: 'azure', ...location, endpoint, credentials };
}

function givenOf(options: StoreOptions, option: OptionName, env: Environment, variableName: string): Given | null {
  const value = options[option];
  if (typeof value === 'string') return { value: value.trim(), option, subject: 'it' };
  const variable = readVariable(env, variableName);
  return variable && { value: variable.value, option, subject: variable.name };
}

function parseConnectionString(given: Given | null): ConnectionString {
  const fields = new Map<string, Given>();
  if (given === null) return fields;
  for (const field of given.value.split(';')) {
    const [, name, value] = /^([A-Za-z]+)=(.+)$/.exec(field.trim()) ?? [];
    if (name === undefined || value === undefined) continue;
    const subject = given.subject === 'it' ? `its ${name}` : `the ${name} in ${given.subject}`;
    fields.set(name.toLowerCase(), { value, option: given.option, subject });
  }
  if (fields.has('accountkey') || fields.has('sharedaccesssignature')) return fields;
  throw new SettingError(given.option, `${given.subject} must contain AccountKey or SharedAccessSignature`);
}

function accountOf(options: StoreOptions, env: Environment, connection: ConnectionString): string | null {
  const named = givenOf(options, 'azureAccountName', env, 'AZURE_STORAGE_ACCOUNT');
  const given = connection.get('accountname') ?? named;
  if (given === null) return null;
  if (!/^[a-z0-9]{3,24}$/.test(given.value)) {
    throw new SettingError(given.option, `${given.subject} must be 3 to 24 lowercase letters and digits`);
  }
  if (named?.subject === 'it' && named.value !== given.value) {
    throw new SettingError('azureAccountName', `the connection string is for the account ${given.value}; remove one of them`);
  }
  return given.value;
}

function expectAccount(account: string | null): string {
  if (account !== null) return account;
  throw new SettingError('azureAccountName', 'Azure needs the name of the storage account: set it or AZURE_STORAGE_ACCOUNT');
}

function endpointOf({ endpoint = null }: StoreOptions, connection: ConnectionString, account: string | null): string {
  if (endpoint !== null) return parseEndpoint(endpoint, 'endpoint');
  const blobEndpoint = connection.get('blobendpoint');
  if (blobEndpoint !== undefined) return parseEndpoint(blobEndpoint.value, blobEndpoint.option, blobEndpoint.subject);
  const protocol = connection.get('defaultendpointsprotocol')?.value ?? 'https';
  const suffix = connection.get('endpointsuffix')?.value ?? 'core.windows.net';
  return parseEndpoint(`${protocol}://${expectAccount(account)}.blob.${suffix}`, 'azureConnectionString', 'its endpoint');
}

function accountKey({ value, option, subject }: Given, account: string | null): AzureCredentials {
  if (/^[A-Za-z0-9+/]+={0,2}$/.test(value)) return { kind: 'accountKey', account: expectAccount(account), key: value };
  throw new SettingError(option, `${subject} must be an account key in base64, as the Azure portal shows it`);
}

function signature({ value, option, subject }: Given): AzureCredentials {
  const query = value.replace(/^\?/, '');
  if (/^[^\s#?]+$/.test(query) && new URLSearchParams(query).has('sig')) return { kind: 'sas', query };
  throw new SettingError(option, `${subject} must be a SAS token such as sv=…&sig=…, without the rest of the URL`);
}

function clientIdOf(options: StoreOptions, env: Environment): string | null {
  return givenOf(options, 'azureClientId', env, 'AZURE_CLIENT_ID')?.value ?? null;
}

function managedIdentity(options: StoreOptions, env: Environment): AzureTokenSource | null {
  const { instanceMetadataUrl: url = null } = options;
  if (url === null) return null;
  return { kind: 'instance', url: parseEndpoint(url, 'instanceMetadataUrl'), clientId: clientIdOf(options, env) };
}

function entraApplication(options: StoreOptions, env: Environment): AzureTokenSource | null {
  const proof = readVariable(env, 'AZURE_FEDERATED_TOKEN_FILE', 'AZURE_CLIENT_SECRET');
  if (proof === null) return null;
  const [clientId, tenant] = [clientIdOf(options, env), readVariable(env, 'AZURE_TENANT_ID')];
  if (clientId === null || tenant === null) {
    const missing = clientId === null ? 'AZURE_CLIENT_ID' : 'AZURE_TENANT_ID';
    throw new SettingError('azureClientId', `${proof.name} is set without ${missing}; set both`);
  }
  const host = readVariable(env, 'AZURE_AUTHORITY_HOST');
  const authority = host === null ? defaultAuthority : parseEndpoint(host.value, 'azureClientId', host.name);
  const tokenUrl = `${authority}/${encodeURIComponent(tenant.value)}/oauth2/v2.0/token`;
  return proof.name === 'AZURE_CLIENT_SECRET'
    ? { kind: 'clientSecret', tokenUrl, clientId, secret: proof.value }
    : { kind: 'workloadIdentity', tokenUrl, clientId, tokenFile: proof.value };
}
