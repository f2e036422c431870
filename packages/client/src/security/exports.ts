/**
 * The entry point `@jackdaw/client/security`: TLS options, JAAS, SCRAM and config providers. It is shared by the
 * broker, the CLI and the client.
 */
export {
  noProxy,
  openRequest,
  parseProxySetting,
  printableReason,
  proxyKey,
  reasonIn,
  routeNoteOf,
  secretsOf,
  type HttpProxy,
} from '@jackdaw/proxy';
export { openSslCipher, protocolRange } from './ciphers.ts';
export { clientSecurity } from './client-security.ts';
export { ConfigProviders, type ProviderSources } from './config-providers.ts';
export { HttpError, requestJson, type JsonRequest } from './http-json.ts';
export { formatLoginModule, JaasError, jaasFileIn, parseJaasFile, parseJaasLine, type LoginModule } from './jaas.ts';
export { expandJavaProperties, javaProperties } from './java-properties.ts';
export { loginParameters } from './login-parameters.ts';
export { isOAuthProperty, type OAuthLoginOptions } from './oauth-login.ts';
export {
  joinedLines,
  parsePropertiesFile,
  parsePropertyValue,
  withPlainSpaces,
  type ParsedFile,
  type ParsedValue,
  type PropertyEntry,
} from './properties-file.ts';
export type { Resolved } from './resolved.ts';
export {
  clientProof,
  isScramMechanism,
  minScramIterations,
  saltedPassword,
  saltedPasswordNow,
  scramKeys,
  scramName,
  serverSignature,
  storedKeyOfProof,
  type ScramKeys,
  type ScramMechanism,
} from './scram.ts';
export {
  brokerSecurity,
  certificateEntries,
  clientLogin,
  clientProperties,
  authorizerEntries,
  firstMechanism,
  newAuthority,
  newCertificate,
  newLogin,
  plainModule,
  type SecurityEntries,
} from './secured-cluster.ts';
export { ClientSecurityError, TrackedSettings } from './settings.ts';
export { decodeText, encodingProblem, readTextFile, secretIn, withoutComments, withoutLastLineBreaks } from './text-file.ts';
export { providerTlsOptions, withFallbackTrust } from './tls-options.ts';
export { trustOptions } from './trust.ts';
