/**
 * The options of the commands that decode records with a schema.
 */
import { flag } from '../input/options.ts';
import { registryOption } from './registry-client.ts';

export interface DecoderArguments {
  readonly 'schema-registry': string | undefined;
  readonly 'any-schema': boolean;
  readonly 'avro-json-encoding': boolean;
}

export const avroEncodingOption = flag("Use Avro's JSON encoding, as Confluent's tools do, instead of plain JSON");

export const decoderOptions = {
  'schema-registry': registryOption,
  'any-schema': flag("Also decode with schemas that are not registered under the topic's subjects"),
  'avro-json-encoding': avroEncodingOption,
};
