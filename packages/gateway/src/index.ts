/**
 * Records and topics over HTTP. What the gateway needs of its broker is in `host.ts`.
 */
export type { DecodedPart, GatewayHost, LargeBatch, MayDo } from './host.ts';
export { DataConverter, type ConversionTask, type Converted } from './records/data-conversion.ts';
export { Gateway } from './gateway.ts';
