/**
 * Runs protobufjs's parser, working around its naming of synthetic oneofs.
 *
 * A proto3 `optional` field `id` gets a oneof named `_id`, and protobufjs fails if the message also has a field of that name.
 * protoc prefixes the oneof with `X` instead. protobufjs has no hook for this, so `Type.add` is wrapped during the parse.
 */
import protobuf from 'protobufjs';

export function parseSource(text: string, root: protobuf.Root): protobuf.IParserResult {
  const { prototype } = protobuf.Type;
  const add = Reflect.get(prototype, 'add');
  let words: ReadonlySet<string> | undefined;
  prototype.add = function (this: protobuf.Type, object: protobuf.ReflectionObject): protobuf.Type {
    if (object instanceof protobuf.OneOf && object.fieldsArray[0]?.options?.['proto3_optional'] === true) {
      words ??= new Set(text.match(/\w+/g));
      while (words.has(object.name) || this.get(object.name) !== null) object.name = `X${object.name}`;
    }
    return add.call(this, object);
  };
  try {
    return protobuf.parse(text, root, { keepCase: true });
  } finally {
    prototype.add = add;
  }
}
