/** The contents of a keystore of any format, DER-encoded and in file order. */
import type { Buffer } from 'node:buffer';

export interface StoredKeys {
  /** Decrypted private keys in PKCS#8 format. */
  readonly keys: readonly Buffer[];
  /** Certificates that the keystore marks as trusted. */
  readonly trusted: readonly Buffer[];
  /** All other certificates, such as the chains of the keys. */
  readonly others: readonly Buffer[];
  readonly hasRevocationList?: boolean;
}
