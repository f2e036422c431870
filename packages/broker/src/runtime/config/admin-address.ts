/**
 * Derives the admin server's address from a broker's command line and environment. The container health check
 * (`deploy/healthcheck.mjs`) uses it. That runs as a separate process every few seconds, so this module loads little else.
 */
import { ConfigView } from '@jackdaw/metadata';
import { isWildcardHost } from './endpoints.ts';
import { givenSettings, type GivenOptions } from './given-settings.ts';

export interface AdminAddress {
  readonly host: string;
  readonly port: number;
  readonly isSecure: boolean;
}

/** Returns the address for the given command-line arguments, or null if the admin server is disabled. */
export function adminAddress(args: readonly string[], options: Pick<GivenOptions, 'env' | 'readFile'>): AdminAddress | null {
  const { settings } = givenSettings({
    ...options,
    file: valuesOf(args, configOption).at(-1),
    sets: valuesOf(args, setOption),
  });
  const view = new ConfigView(settings.values);
  const [host, port] = [view.string('admin.host') ?? '', view.number('admin.port')];
  if (port < 0) return null;
  return { host: isWildcardHost(host) ? '127.0.0.1' : host, port, isSecure: view.string('admin.security.protocol') === 'SSL' };
}

const configOption = /^(?:--config|-c)(?:=(.*))?$/s;
const setOption = /^--(?:set|override)(?:=(.*))?$/s;

/** Returns all values of an option, in either form: `--set a=b` or `--set=a=b`. */
function valuesOf(args: readonly string[], option: RegExp): string[] {
  return args.flatMap((arg, at) => {
    const match = option.exec(arg);
    const value = match === null ? undefined : (match[1] ?? args[at + 1]);
    return value === undefined ? [] : [value];
  });
}
