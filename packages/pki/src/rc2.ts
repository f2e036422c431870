/**
 * RC2 decryption in CBC mode (RFC 2268), which OpenSSL 3 no longer provides. Java before 17 and OpenSSL before 3 used it by
 * default for the certificates in PKCS#12 keystores. Its weakness is harmless there, because certificates are public.
 */
import { Buffer } from 'node:buffer';

const piTable = Buffer.from(
  `d978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2
   179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82
   54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626
   6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7
   08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ec
   c2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731
   2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a9
   0d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad`.replaceAll(/\s/g, ''),
  'hex',
);

const blockBytes = 8;
const keyWords = 64;

/**
 * Returns the plaintext, including its padding. `effectiveBits` is RC2's effective key length, which is independent of the key
 * size.
 */
export function decryptRc2Cbc(encrypted: Buffer, { key, iv, effectiveBits }: Rc2Parameters): Buffer {
  const words = expandKey(key, effectiveBits);
  const plain = Buffer.alloc(encrypted.length);
  let previous = iv;
  for (let at = 0; at + blockBytes <= encrypted.length; at += blockBytes) {
    const block = encrypted.subarray(at, at + blockBytes);
    const mixed = decryptBlock(block, words);
    for (let i = 0; i < blockBytes; i++) plain[at + i] = (mixed[i] as number) ^ (previous[i] as number);
    previous = block;
  }
  return plain;
}

export interface Rc2Parameters {
  readonly key: Buffer;
  readonly iv: Buffer;
  readonly effectiveBits: number;
}

function expandKey(key: Buffer, effectiveBits: number): Uint16Array {
  const bytes = Buffer.alloc(2 * keyWords);
  key.copy(bytes);
  for (let i = key.length; i < bytes.length; i++) {
    bytes[i] = piTable[((bytes[i - 1] as number) + (bytes[i - key.length] as number)) & 0xff] as number;
  }
  const effectiveBytes = Math.ceil(effectiveBits / 8);
  const mask = 0xff >> (8 * effectiveBytes - effectiveBits);
  const first = bytes.length - effectiveBytes;
  bytes[first] = piTable[(bytes[first] as number) & mask] as number;
  for (let i = first - 1; i >= 0; i--) {
    bytes[i] = piTable[(bytes[i + 1] as number) ^ (bytes[i + effectiveBytes] as number)] as number;
  }
  return Uint16Array.from({ length: keyWords }, (_, i) => bytes.readUInt16LE(2 * i));
}

const rotations = [1, 2, 3, 5] as const;

function decryptBlock(block: Buffer, key: Uint16Array): Buffer {
  const r = [0, 1, 2, 3].map((i) => block.readUInt16LE(2 * i));
  const word = (i: number): number => r[(i + 4) % 4] as number;
  let next = keyWords - 1;
  const unmix = (): void => {
    for (let i = 3; i >= 0; i--) {
      const turn = rotations[i] as number;
      const rotated = ((word(i) >>> turn) | (word(i) << (16 - turn))) & 0xffff;
      const taken = (key[next--] as number) + (word(i - 1) & word(i - 2)) + (~word(i - 1) & word(i - 3));
      r[i] = (rotated - taken) & 0xffff;
    }
  };
  const unmash = (): void => {
    for (let i = 3; i >= 0; i--) r[i] = (word(i) - (key[word(i - 1) & 63] as number)) & 0xffff;
  };
  for (const rounds of [5, 6, 5]) {
    for (let round = 0; round < rounds; round++) unmix();
    if (next >= 0) unmash();
  }
  const plain = Buffer.alloc(blockBytes);
  for (const [i, value] of r.entries()) plain.writeUInt16LE(value, 2 * i);
  return plain;
}
