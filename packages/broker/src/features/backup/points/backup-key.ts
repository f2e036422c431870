/** Encrypts the metadata of restore points with AES-256-GCM, under a key that is derived from the configured text. */
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto';
import type { Randomness } from '@jackdaw/base';

const algorithm = 'aes-256-gcm';
const nonceBytes = 12;
const tagBytes = 16;

export class BackupKey {
  /** A fingerprint that is stored in the clear, so that a wrong key can be told from a corrupt object. */
  readonly id: string;
  readonly #key: Buffer;

  constructor(text: string) {
    const derive = (purpose: string, length: number): Buffer => Buffer.from(hkdfSync('sha256', text.trim(), '', purpose, length));
    this.id = derive('jackdaw backup key id', 4).toString('hex');
    this.#key = derive('jackdaw backup metadata', 32);
  }

  /** Encrypts `secret`, and authenticates `context` with it. */
  seal(secret: Uint8Array, context: Uint8Array, random: Randomness): Buffer {
    const nonce = random.bytes(nonceBytes);
    const cipher = createCipheriv(algorithm, this.#key, nonce).setAAD(context);
    return Buffer.concat([nonce, cipher.update(secret), cipher.final(), cipher.getAuthTag()]);
  }

  /** Returns null if the key is wrong, or either argument has been changed. */
  open(sealed: Uint8Array, context: Uint8Array): Buffer | null {
    if (sealed.length < nonceBytes + tagBytes) return null;
    const decipher = createDecipheriv(algorithm, this.#key, sealed.subarray(0, nonceBytes), { authTagLength: tagBytes });
    decipher.setAAD(context).setAuthTag(sealed.subarray(-tagBytes));
    const secret = decipher.update(sealed.subarray(nonceBytes, -tagBytes));
    try {
      return Buffer.concat([secret, decipher.final()]);
    } catch {
      return null;
    }
  }
}
