/**
 * The package's entry point: reading keystores, formatting distinguished names as Java does, and issuing certificates. It
 * implements only the file formats and legacy ciphers that `node:crypto` does not offer (decision 0020).
 */
export { issuerOf, subjectOf } from './distinguished-name.ts';
export { issueCertificate, type CertificateRequest, type IssuedCertificate } from './issue-certificate.ts';
export {
  KeyStoreError,
  pemProblem,
  readKeyStore,
  readPem,
  type KeyEntry,
  type KeyStore,
  type StorePasswords,
} from './key-store.ts';
export { hasWeakSignature } from './weak-signature.ts';
