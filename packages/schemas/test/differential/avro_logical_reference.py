"""Converts the values of logical types with fastavro, as Confluent's Python serializer does. See AvroLogicalReference.java."""
import datetime
import decimal
import io
import json
import sys
import uuid

import fastavro


def convert(schema_text, data, text):
    schema = fastavro.parse_schema(json.loads(schema_text))
    read = fastavro.schemaless_reader(io.BytesIO(bytes.fromhex(data)), schema)["f"]
    if isinstance(read, (int, bytes, datetime.timedelta)):
        return "! fastavro does not support the logical type"
    is_time = not isinstance(read, (decimal.Decimal, uuid.UUID))
    written = io.BytesIO()
    fastavro.schemaless_writer(written, schema, {"f": type(read).fromisoformat(text) if is_time else type(read)(text)})
    return f"{read.isoformat() if is_time else read} {written.getvalue().hex()}"


def result_of(line):
    try:
        return convert(*line.split(" "))
    except (OverflowError, ValueError) as error:
        return f"! {type(error).__name__}: {error}"


json.dump([result_of(line) for line in json.load(sys.stdin)], sys.stdout)
