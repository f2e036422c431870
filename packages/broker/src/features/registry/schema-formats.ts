/**
 * The schema formats that the registry supports, shared by the broker and its worker thread.
 */
import {
  avroFormat,
  jsonSchemaFormat,
  protobufFormat,
  storedAvroFormat,
  storedJsonSchemaFormat,
  storedProtobufFormat,
  type Formats,
} from '@jackdaw/schemas';

export const schemaFormats: Formats = {
  formats: [avroFormat, jsonSchemaFormat, protobufFormat],
  storedFormats: [storedAvroFormat, storedJsonSchemaFormat, storedProtobufFormat],
};
