/** Resolves a configured listener's addresses once its port is bound. */
import type { SecurityProtocol } from './endpoints.ts';
import type { ListenerConfig } from './network-config.ts';

/** A listener with the port that it actually bound. */
export interface BoundListener {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** The address advertised to clients. */
  readonly advertised: { readonly host: string; readonly port: number } | null;
  readonly protocol: SecurityProtocol;
}

/** Applies the bound port to a listener. An advertised port of 0 is replaced with the bound port. */
export function boundListener({ name, host, advertised, protocol }: ListenerConfig, port: number): BoundListener {
  const advertisedAddress = advertised === null ? null : { host: advertised.host, port: advertised.port || port };
  return { name, host, port, advertised: advertisedAddress, protocol };
}
