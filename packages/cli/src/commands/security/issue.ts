/**
 * `jackdaw security issue`: issues a certificate from the CA created by `security init`, for a new broker, a client, or a
 * renewal.
 */
import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { defineCommand } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { flag, repeated, text } from '../../input/options.ts';
import { certificateEntries, newCertificate, readTextFile } from '@jackdaw/client/security';
import { propertiesText, writeSecretFiles } from '../../security/secret-files.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: "The certificate's common name (CN)" })
      .option('host', {
        ...repeated('A host name or IP address, for a broker certificate; omit it for a client certificate'),
        alias: 'H',
      })
      .option('renew', flag('Renew the existing certificate, keeping its hosts unless --host is given'))
      .option('dir', { ...text('dir', 'The directory that contains ca.pem and ca.key; default ./security'), alias: 'd' }),
  run: async (args, context) => {
    const directory = resolve(args.dir ?? 'security');
    if (!/^[\w. @-]{1,64}$/.test(args.name)) throw new UsageError(`"${args.name}" is not a valid certificate name`);
    const authority = { certificate: readAuthority(directory, 'ca.pem'), key: readAuthority(directory, 'ca.key') };
    const stem = args.name.replaceAll(' ', '-');
    const path = join(directory, `${stem}.pem`);
    const isRenewed = args.renew === true;
    const hosts = args.host ?? (isRenewed ? hostsOf(path) : []);
    const own = newCertificate(authority, { name: args.name, hosts, nowMs: Date.now() });
    const entries = certificateEntries(own, hosts.length === 0 ? authority.certificate : null);
    const comment =
      hosts.length === 0 ? `Authenticates with the certificate of ${args.name}.` : `The certificate of the broker ${args.name}.`;
    const files = new Map([
      [`${stem}.pem`, own.key + own.certificate + authority.certificate],
      [`${stem}.properties`, propertiesText([comment], entries)],
    ]);
    const inUse = 'it may be in use; pass --renew to replace it';
    writeSecretFiles(directory, files, isRenewed ? { replaces: true } : { hint: inUse });
    await context.out.sheet({
      data: { file: path, properties: join(directory, `${stem}.properties`), name: args.name, hosts },
      name: path,
      lines: () => [
        `wrote ${path}: the private key, the certificate and the CA certificate`,
        `  ssl.keystore.type=PEM`,
        `  ssl.keystore.location=${path}`,
        `and ${join(directory, `${stem}.properties`)}: the same as inline properties, for Java clients 2.7 and later`,
      ],
    });
  },
});

function readAuthority(directory: string, name: string): string {
  const path = join(directory, name);
  if (existsSync(path)) return readTextFile(path);
  throw new CommandError('NO_AUTHORITY', `file not found: ${path}`, {
    hint: 'set --dir to the directory that `jackdaw security init` created',
  });
}

/**
 * Returns the existing certificate's subject alternative names. Brokers reject a replacement certificate that lacks any of
 * them.
 */
function hostsOf(path: string): string[] {
  if (!existsSync(path)) {
    throw new CommandError('NOT_FOUND', `cannot renew ${path}: file not found`, { hint: 'omit --renew to create it' });
  }
  const pem = readTextFile(path);
  const names = new X509Certificate(pem.slice(pem.indexOf('-----BEGIN CERTIFICATE'))).subjectAltName ?? '';
  return names.split(', ').flatMap((name) => /^(?:DNS|IP Address):(.+)$/.exec(name)?.[1] ?? []);
}
