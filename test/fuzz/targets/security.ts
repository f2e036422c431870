/**
 * Fuzzes authentication input: SASL messages, access tokens, key stores and JAAS configs. The parsers must throw only their
 * documented errors, must be fast, and must never authenticate a client by accident.
 */
import { createPrivateKey, createPublicKey, sign } from 'node:crypto';
import type { Prng } from '@jackdaw/base';
import type { CredentialStore } from '@jackdaw/broker';
import { parseJaasFile, parseJaasLine } from '@jackdaw/client/security';
import { issueCertificate, readKeyStore, subjectOf } from '@jackdaw/pki';
import type * as JsonWebToken from '../../../packages/broker/src/core/security/json-web-token.ts';
import type * as PlainExchange from '../../../packages/broker/src/core/security/plain-exchange.ts';
import type * as SaslExchange from '../../../packages/broker/src/core/security/sasl-exchange.ts';
import type * as ScramExchange from '../../../packages/broker/src/core/security/scram-exchange.ts';
import { expect, type Outcome, type Target } from '../engine/target.ts';
import { internal } from '../internals.ts';

const { verifyToken } = await internal<typeof JsonWebToken>('broker/core/security/json-web-token');
const { plainExchange } = await internal<typeof PlainExchange>('broker/core/security/plain-exchange');
const { scramExchange } = await internal<typeof ScramExchange>('broker/core/security/scram-exchange');

const dates = { notBefore: new Date(0), notAfter: new Date(4e12) };
const identity = issueCertificate({ commonName: 'fuzz', hosts: ['localhost'], usage: 'both', ...dates });
const certificate = Buffer.from(identity.certificate.replaceAll(/-----[^-]+-----|\s/g, ''), 'base64');

const nobody: CredentialStore = { scram: () => null, token: () => null };
const passwords = new Map([['alice', 'wonder']]);

function stepOutcome(step: SaslExchange.SaslStep): Outcome {
  if (step.kind === 'refused') expect(!step.reason.includes('wonder'), 'a reason holds a password');
  return step.kind === 'refused' ? 'refused' : 'accepted';
}

/** Runs a parser. Errors with these names count as rejections, and any other error is a finding. */
function orError(names: readonly string[], run: () => void): Outcome {
  try {
    run();
    return 'accepted';
  } catch (error) {
    if (error instanceof Error && names.includes(error.name)) return 'refused';
    throw error;
  }
}

const text = (value: string): Uint8Array => Buffer.from(value);

function tokenText(claims: object): string {
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  const signed = `${part({ alg: 'ES256', kid: 'k' })}.${part(claims)}`;
  const signature = sign('sha256', Buffer.from(signed), { key: createPrivateKey(identity.key), dsaEncoding: 'ieee-p1363' });
  return `${signed}.${signature.toString('base64url')}`;
}

const rules = { audiences: ['kafka'], issuer: 'me', clockSkewMs: 0, subjectClaim: 'sub' };
const publicKey = createPublicKey(identity.key).export({ format: 'jwk' });
const keys: JsonWebToken.TokenKeys = { firstOf: (_keyId, check) => check({ ...publicKey }) };

export const securityTargets: readonly Target[] = [
  {
    name: 'sasl-plain',
    what: 'messages of SASL/PLAIN',
    seeds: () => [text('\0alice\0wonder'), text('alice\0alice\0wonder'), text('\0bob\0x')],
    run: async (input) => stepOutcome(await plainExchange(passwords).step(Buffer.from(input))),
  },
  {
    name: 'sasl-scram',
    what: 'messages of SCRAM, and the same again as the response',
    seeds: () => [text('n,,n=alice,r=abc'), text('n,a=alice,n=alice,r=abc,tokenauth=true'), text('n,,n=a=2Cb=3D,r=%x,x=1')],
    run: async (input) => {
      const exchange = scramExchange({ mechanism: 'SCRAM-SHA-256', credentials: nobody });
      const first = await exchange.step(Buffer.from(input));
      const second = await exchange.step(Buffer.from(input));
      expect(second.kind === 'refused', 'no client is authenticated');
      return stepOutcome(first);
    },
  },
  {
    name: 'access-token',
    what: 'access tokens of OAUTHBEARER',
    seeds: () => [text(tokenText({ sub: 'alice', iss: 'me', aud: ['kafka'], iat: 1, exp: 4e9 })), text(tokenText({ sub: 1 }))],
    run: async (input) => {
      try {
        const { subject } = await verifyToken(Buffer.from(input).toString(), { keys, rules, nowMs: 1e12 });
        expect(subject === 'alice', 'a token with a changed subject');
        return 'accepted';
      } catch (error) {
        if (error instanceof Error && error.name === 'TokenError') return 'refused';
        throw error;
      }
    },
  },
  {
    name: 'key-store',
    what: 'key stores: PEM, PKCS#12, JKS',
    seeds: () => [text(identity.key + identity.certificate), text(identity.certificate)],
    run: (input) => orError(['KeyStoreError'], () => void readKeyStore(Buffer.from(input), { store: 'changeit', key: null })),
  },
  {
    name: 'certificate-subject',
    what: 'certificates whose subject is asked for',
    seeds: () => [certificate],
    run: (input) => orError(['DerError'], () => void subjectOf(Buffer.from(input))),
  },
  {
    name: 'jaas',
    what: 'JAAS lines and login files',
    seeds: (_prng: Prng) => [text('a.B required user="x" y=\'z\';'), text('KafkaServer { a.B required x="1"; };')],
    run: (input) => {
      const given = Buffer.from(input).toString();
      const outcomes = [parseJaasLine, parseJaasFile].map((parse) => orError(['JaasError'], () => void parse(given)));
      return outcomes.includes('accepted') ? 'accepted' : 'refused';
    },
  },
];
