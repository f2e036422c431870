/**
 * The model of a .proto file: the JSON form of the messages in google/protobuf/descriptor.proto. The other modules in this
 * folder parse, compare, print and serialize it.
 */
export type OptionValue = string | number | bigint | boolean | readonly OptionValue[] | { readonly [name: string]: OptionValue };

/**
 * Options keyed by their field name in descriptor.proto (`javaPackage`), or by an extension's full name with a leading dot
 * (`.confluent.field_meta`). An undeclared option keeps its source name.
 */
export type Options = Readonly<Record<string, OptionValue>>;

export interface Range {
  readonly start: number;
  readonly end: number;
}

export interface ProtoField {
  readonly name: string;
  readonly number: number;
  readonly label: 'LABEL_OPTIONAL' | 'LABEL_REQUIRED' | 'LABEL_REPEATED';
  readonly type: string;
  /** For a message or enum field, the type's full name with a leading dot. */
  readonly typeName?: string | undefined;
  /** For an extension, the message that it extends. */
  readonly extendee?: string | undefined;
  readonly oneofIndex?: number | undefined;
  /** True for a proto3 `optional` field, which is the only member of a synthetic oneof. */
  readonly proto3Optional?: boolean | undefined;
  readonly defaultValue?: string | undefined;
  readonly jsonName?: string | undefined;
  /** The label as written in the source. It is set when the file is resolved, and is not part of the descriptor. */
  readonly writtenLabel?: string | undefined;
  readonly options?: Options | undefined;
}

export interface ProtoMessage {
  readonly name: string;
  readonly field: readonly ProtoField[];
  readonly oneofDecl: readonly { readonly name: string; readonly options?: Options | undefined }[];
  /** The nested messages, including the synthetic map entry types, which have the `mapEntry` option. */
  readonly nestedType: readonly ProtoMessage[];
  readonly enumType: readonly ProtoEnum[];
  readonly extension: readonly ProtoField[];
  /** The end of each range is exclusive, here and in `reservedRange`. */
  readonly extensionRange: readonly Range[];
  readonly reservedRange: readonly Range[];
  readonly reservedName: readonly string[];
  readonly options?: Options | undefined;
}

export interface ProtoEnum {
  readonly name: string;
  readonly value: readonly { readonly name: string; readonly number: number; readonly options?: Options | undefined }[];
  /** The end of each range is inclusive, unlike in messages. */
  readonly reservedRange: readonly Range[];
  readonly reservedName: readonly string[];
  readonly options?: Options | undefined;
}

export interface ProtoMethod {
  readonly name: string;
  readonly inputType: string;
  readonly outputType: string;
  readonly clientStreaming?: boolean | undefined;
  readonly serverStreaming?: boolean | undefined;
  readonly options?: Options | undefined;
}

export interface ProtoService {
  readonly name: string;
  readonly method: readonly ProtoMethod[];
  readonly options?: Options | undefined;
}

export interface ProtoFile {
  readonly package?: string | undefined;
  /** Absent for proto2. */
  readonly syntax?: string | undefined;
  readonly edition?: string | undefined;
  readonly dependency: readonly string[];
  /** Indexes into `dependency`. */
  readonly publicDependency: readonly number[];
  readonly weakDependency: readonly number[];
  readonly messageType: readonly ProtoMessage[];
  readonly enumType: readonly ProtoEnum[];
  readonly service: readonly ProtoService[];
  readonly extension: readonly ProtoField[];
  readonly options?: Options | undefined;
}

export function isMapEntry(message: ProtoMessage | undefined): boolean {
  return message?.options?.['mapEntry'] === true;
}
