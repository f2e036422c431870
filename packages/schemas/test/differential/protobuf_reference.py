"""Converts Protobuf messages with Google's library, for protobuf.ts.

The request has `schemas`, a list of .proto texts, and `tasks`, a list of [schema index, "json" or "hex", input]. Schema N must
declare the message pN.M0. The response has a [hex, JSON] pair for each task, where a rejection starts with "!".
"""
import json
import os
import sys
import tempfile

# The native backend crashes on some of these messages when it serializes them deterministically.
os.environ["PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION"] = "python"

import grpc_tools
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory
from grpc_tools import protoc


def compile_schemas(schemas):
    with tempfile.TemporaryDirectory() as directory:
        names = [f"s{index}.proto" for index in range(len(schemas))]
        for name, text in zip(names, schemas):
            with open(os.path.join(directory, name), "w") as file:
                file.write(text)
        output = os.path.join(directory, "descriptors")
        built_in = os.path.join(os.path.dirname(grpc_tools.__file__), "_proto")
        if protoc.main(["protoc", f"-I{directory}", f"-I{built_in}", "--include_imports", f"-o{output}", *names]) != 0:
            sys.exit("protoc rejected a schema")
        with open(output, "rb") as file:
            files = descriptor_pb2.FileDescriptorSet.FromString(file.read()).file
    pool = descriptor_pool.Default()
    for file in files:
        pool.Add(file)
    return pool


def convert(pool, index, form, text):
    message = message_factory.GetMessageClass(pool.FindMessageTypeByName(f"p{index}.M0"))()
    try:
        if form == "json":
            json_format.Parse(text, message, descriptor_pool=pool)
        else:
            message.ParseFromString(bytes.fromhex(text))
        # This also rejects a message that lacks a required field.
        data = message.SerializeToString(deterministic=True).hex()
    except Exception as error:
        return [f"! {error}"] * 2
    try:
        fields = json_format.MessageToDict(message, always_print_fields_with_no_presence=True, descriptor_pool=pool)
        return [data, json.dumps(fields, allow_nan=False)]
    except Exception as error:
        return [data, f"! {error}"]


request = json.load(sys.stdin)
compiled = compile_schemas(request["schemas"])
json.dump([convert(compiled, *task) for task in request["tasks"]], sys.stdout)
