/**
 * Loads .proto files into protobufjs's reflection, with type names resolved as protoc resolves them.
 *
 * protobufjs also searches the children of each scope, so it can take `Status` for a type that is nested in another message.
 * It is therefore given only full names.
 */
import protobuf from 'protobufjs';
import { visibilityIn, type ImportedFile } from './imported-files.ts';
import { plainSource } from './literals.ts';
import { parseSource } from './parse-source.ts';
import { findType, namesIn } from './names.ts';

/**
 * Loads a .proto file and all its imports into `root`, with the file itself first in `files`. `isLoaded` identifies the files
 * that `root` already has, which are not parsed again.
 */
export function loadFiles(
  root: protobuf.Root,
  files: readonly ImportedFile[],
  isLoaded: (file: ImportedFile) => boolean = () => false,
): void {
  const [first, ...others] = files.map(({ file }) => file);
  const byFileName = new Map(files.filter((one) => !isLoaded(one)).map((one, index) => [`file ${index + 1}`, one]));
  for (const [filename, { text }] of byFileName) parseInto(root, text, filename);
  if (first !== undefined) {
    const names = namesIn(first, others);
    const visibleFrom = visibilityIn(files);
    for (const field of declaredFields(root)) {
      const source = byFileName.get(field.filename ?? '');
      if (source === undefined) continue;
      const scope = field.parent?.fullName.slice(1) ?? '';
      qualify(field, (name) => findType(names, { name: scope, visible: visibleFrom(source.file) }, name));
    }
  }
  root.resolveAll();
}

/**
 * Parses a .proto text into `root`. protobufjs stores `filename` in every field that it reads, which identifies the file that
 * declared the field.
 */
function parseInto(root: protobuf.Root, text: string, filename: string): void {
  Object.assign(protobuf.parse, { filename });
  try {
    parseSource(plainSource(text), root);
  } finally {
    Object.assign(protobuf.parse, { filename: null });
  }
}

/** Omits the copies of extensions that protobufjs adds to the extended messages. */
function declaredFields(namespace: protobuf.NamespaceBase): protobuf.Field[] {
  const own = namespace instanceof protobuf.Type ? namespace.fieldsArray.filter((one) => one.declaringField === null) : [];
  const inner = namespace.nestedArray.flatMap((one) => {
    if (one instanceof protobuf.Field) return [one];
    return one instanceof protobuf.Namespace ? declaredFields(one) : [];
  });
  return [...own, ...inner];
}

function qualify(field: protobuf.Field, fullNameOf: (name: string) => string | undefined): void {
  const qualified = (name: string): string => `.${fullNameOf(name) ?? name.replace(/^\./, '')}`;
  if (!Object.hasOwn(protobuf.types.basic, field.type)) field.type = qualified(field.type);
  const { extend, parent } = field;
  if (extend === undefined || parent === null) return;
  // Remove the extension field and add it again, with the full name of the message that it extends. protobufjs has already copied
  // the field into a message while parsing, and this replaces that copy.
  parent.remove(field);
  field.extend = qualified(extend);
  parent.add(field);
}
