/** Generates cluster and directory ids in Kafka's format. */
import { randomBytes } from 'node:crypto';

/** Returns 128 random bits as 22 base64url characters. The id never starts with `-`, so it cannot be mistaken for an option. */
export function randomClusterId(): string {
  for (;;) {
    const id = randomBytes(16).toString('base64url');
    if (!id.startsWith('-')) return id;
  }
}
