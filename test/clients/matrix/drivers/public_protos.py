"""Writes and reads records with Confluent's Protobuf serializer for Python, using classes that protoc generates.

The commands are described in test/schema-registry/public-protos/main.ts. `compile FILE...` is run first, in the directory of the
sources, and generates the classes and the descriptors that the JavaScript driver uses.
"""
import base64
import importlib
import json
import os
import sys


def compile_sources(files):
    import grpc_tools
    from grpc_tools import protoc

    well_known = os.path.join(os.path.dirname(grpc_tools.__file__), "_proto")
    outputs = ["--python_out=.", "--descriptor_set_out=descriptors.pb", "--include_imports"]
    sys.exit(protoc.main(["protoc", "-I.", f"-I{well_known}", *outputs, *files]))


def convert(command, url, sample):
    from confluent_kafka.schema_registry import SchemaRegistryClient
    from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
    from confluent_kafka.serialization import MessageField, SerializationContext
    from google.protobuf import json_format

    module = importlib.import_module(sample["file"].removesuffix(".proto").replace("/", ".") + "_pb2")
    message_type = getattr(module, sample["type"].rsplit(".", 1)[1])
    client = SchemaRegistryClient({"url": url})
    context = SerializationContext(sample["topic"], MessageField.VALUE)
    if command == "write":
        serializer = ProtobufSerializer(message_type, client, {"auto.register.schemas": False})
        return base64.b64encode(serializer(json_format.ParseDict(sample["value"], message_type()), context)).decode()
    deserializer = ProtobufDeserializer(message_type, {}, client)
    return json_format.MessageToDict(deserializer(base64.b64decode(sample["record"]), context))


if sys.argv[1] == "compile":
    compile_sources(sys.argv[2:])
sys.path.insert(0, os.getcwd())
print(json.dumps([convert(sys.argv[1], sys.argv[2], sample) for sample in json.loads(sys.argv[3])]))
