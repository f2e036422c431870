/**
 * A fault row that enables all security features, and changes ACLs while a leader is killed.
 *
 * Clients use SASL over TLS, brokers use certificates, and ACLs and quotas are enforced. At every moment some ACL allows the
 * workload, so no request may be denied.
 */
import { readFileSync } from 'node:fs';
import type { Prng } from '@jackdaw/base';
import { alterQuotas, createAcls, deleteAcls, type Acl, type ClientOptions, type Cluster } from '@jackdaw/client';
import { brokerSecurity, firstMechanism, newAuthority, newCertificate, newLogin } from '@jackdaw/client/security';
import type { FaultRun } from '../fault-run.ts';
import type { FaultRow, PreparedRow, ActiveFaultHandle } from '../row.ts';
import { leaderNow } from './victims.ts';

export const securedRows: readonly FaultRow[] = [
  {
    name: 'secured-kill-leader',
    family: 'process',
    fault: 'SIGKILL of a leader while access control lists change, with TLS, logins, lists and quotas switched on',
    expected: 'nothing acknowledged is lost, and no authorized request is denied',
    statements: ['F13', 'A19', 'A20', 'A21', 'C1', 'D2'],
    cycles: 5,
    sides: ['jackdaw'],
    prepare,
  },
];

const hosts = ['127.0.0.1', 'localhost'];

function prepare(): PreparedRow {
  const nowMs = Date.now();
  const authority = newAuthority(nowMs);
  const user = newLogin('load');
  const own = newCertificate(authority, { name: 'localhost', hosts, nowMs });
  const login: Pick<ClientOptions, 'tls' | 'sasl'> = {
    tls: { ca: authority.certificate },
    sasl: { mechanism: firstMechanism, ...user },
  };
  // The harness fixes the listener names, so map those names to the secure protocols.
  const settings = new Map([
    ...brokerSecurity(authority.certificate, own, user).map(
      ([key, value]) => [key.replace('.sasl_ssl.', '.plaintext.'), value] as const,
    ),
    ['listener.security.protocol.map', 'PLAINTEXT:SASL_SSL,CONTROLLER:SSL'],
    ['authorizer.class.name', 'StandardAuthorizer'],
    ['allow.everyone.if.no.acl.found', 'true'],
    ['super.users', 'User:nobody-here'],
  ]);
  return {
    cluster: { settings: Array.from(settings, ([key, value]) => `${key}=${value}`), login },
    inject: strike,
    holdMs: [0, 1_500],
    afterwards: expectNoDenial,
  };
}

async function strike(run: FaultRun, prng: Prng): Promise<ActiveFaultHandle> {
  const { cluster, topic } = run;
  const client = await cluster.client();
  const allow = (patternType: 'LITERAL' | 'PREFIXED', resourceName: string): Acl => ({
    resourceType: 'TOPIC',
    resourceName,
    patternType,
    principal: 'User:load',
    host: '*',
    operation: 'ALL',
    permission: 'ALLOW',
  });
  const [whole, prefix] = [allow('LITERAL', topic), allow('PREFIXED', topic.slice(0, 3))];
  await limitLoad(client);
  await expectDone(createAcls(client, [whole]));
  await expectDone(createAcls(client, [prefix]));
  const victim = await leaderNow(run, prng);
  await cluster.kill(victim);
  await deleteAcls(client, [whole]);
  const heal = async (): Promise<void> => {
    cluster.start(victim);
    await expectDone(createAcls(client, [whole]));
    await deleteAcls(client, [prefix]);
  };
  return { text: `broker ${victim} killed, and the entry that allows the load replaced`, victims: [victim], heal };
}

/** Sets quotas above the workload's rate, which exercises the accounting without throttling. */
async function limitLoad(client: Cluster): Promise<void> {
  const values = { producer_byte_rate: 50_000_000, consumer_byte_rate: 50_000_000, request_percentage: 200 };
  await expectDone(alterQuotas(client, { user: 'load' }, values).then((outcome) => [outcome]));
}

async function expectDone(outcomes: ReturnType<typeof createAcls>): Promise<void> {
  for (const { error } of await outcomes) if (error !== undefined) throw error;
}

function expectNoDenial({ cluster }: FaultRun): Promise<undefined> {
  for (const { nodeId, outputFile } of cluster.brokers) {
    const denial = /"msg":"(?:denied|authentication failed for load)[^"]*"/.exec(readFileSync(outputFile, 'utf8'));
    if (denial !== null) throw new Error(`broker ${nodeId} says ${denial[0]}`);
  }
  return Promise.resolve(undefined);
}
