/**
 * The .proto files that clients have built in and never register, which the registry must therefore provide.
 */
import { confluentFiles } from './confluent-files.ts';
import { googleProtobufFiles } from './google-protobuf-files.ts';
import { googleTypeFiles } from './google-type-files.ts';

export const knownFiles: ReadonlyMap<string, string> = new Map([...googleProtobufFiles, ...googleTypeFiles, ...confluentFiles]);
