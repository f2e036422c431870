"""Tests confluent-kafka's serializers with the schema registry, including schema evolution in all three formats."""
import json
import os
import unittest

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from support import bootstrap, fresh, patience_s

registries = os.environ["SCHEMA_REGISTRY"].split(",")


def registry(index=0):
    return SchemaRegistryClient({"url": registries[index]})


def through_a_topic(value, serializer, deserializer, topic=None):
    """Produces a value and returns it as deserialized by a consumer."""
    topic = topic or fresh("schemas")
    context = SerializationContext(topic, MessageField.VALUE)
    places = []
    producer = Producer({"bootstrap.servers": bootstrap})
    producer.produce(topic, serializer(value, context), on_delivery=lambda _, message: places.append(message.offset()))
    assert producer.flush(patience_s) == 0
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": fresh("g")})
    consumer.assign([TopicPartition(topic, 0, places[0])])
    try:
        message = consumer.poll(patience_s)
        assert message is not None and message.error() is None, message
        return deserializer(message.value(), context)
    finally:
        consumer.close()


def avro_schema(*fields):
    return json.dumps({"type": "record", "name": "Order", "namespace": "shop", "fields": list(fields)})


def json_schema(**types):
    """The schema is closed, because adding a property is only compatible in a closed schema."""
    properties = {name: {"type": kind} for name, kind in types.items()}
    return json.dumps({"title": "Order", "type": "object", "properties": properties, "additionalProperties": False})


def order_type(*fields):
    """A Protobuf message of int32 fields, as protoc would compile it."""
    file = descriptor_pb2.FileDescriptorProto(name="%s.proto" % fresh("order"), package="shop", syntax="proto3")
    message = file.message_type.add(name="Order")
    for number, name in enumerate(fields, 1):
        message.field.add(name=name, number=number, type=5, label=1, json_name=name)
    pool = descriptor_pool.DescriptorPool()
    pool.Add(file)
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


class Schemas(unittest.TestCase):
    def test_avro_is_written_and_read_and_goes_on_with_a_new_field(self):
        topic = fresh("avro")
        old = avro_schema({"name": "id", "type": "long"})
        new = avro_schema({"name": "id", "type": "long"}, {"name": "note", "type": "string", "default": "-"})
        written = AvroSerializer(registry(0), old)
        self.assertEqual(through_a_topic({"id": 7}, written, AvroDeserializer(registry(1)), topic), {"id": 7})
        self.assertEqual(through_a_topic({"id": 7}, written, AvroDeserializer(registry(2), new), topic), {"id": 7, "note": "-"})
        newer = AvroSerializer(registry(1), new)
        self.assertEqual(through_a_topic({"id": 8, "note": "x"}, newer, AvroDeserializer(registry(0), old), topic), {"id": 8})
        self.assertEqual(registry(2).get_versions("%s-value" % topic), [1, 2])

    def test_json_is_written_and_read_and_goes_on_with_a_new_property(self):
        topic = fresh("json")
        old, new = json_schema(id="integer"), json_schema(id="integer", note="string")
        read = JSONDeserializer(new, schema_registry_client=registry(2))
        self.assertEqual(through_a_topic({"id": 7}, JSONSerializer(old, registry(0)), read, topic), {"id": 7})
        order = {"id": 8, "note": "x"}
        self.assertEqual(through_a_topic(order, JSONSerializer(new, registry(1)), read, topic), order)
        self.assertEqual(registry(2).get_versions("%s-value" % topic), [1, 2])

    def test_protobuf_is_written_and_read(self):
        old, new = order_type("id"), order_type("id", "pieces")
        topic = fresh("protobuf")
        conf = {"use.deprecated.format": False}
        written = ProtobufSerializer(old, registry(0), conf)
        self.assertEqual(through_a_topic(old(id=7), written, ProtobufDeserializer(new, conf), topic).id, 7)
        newer = ProtobufSerializer(new, registry(1), conf)
        self.assertEqual(through_a_topic(new(id=8, pieces=2), newer, ProtobufDeserializer(new, conf), topic).pieces, 2)
        self.assertEqual(len(registry(2).get_versions("%s-value" % topic)), 2)

    def test_what_does_not_fit_is_refused_with_a_reason(self):
        client, subject = registry(), fresh("refused")
        client.register_schema(subject, Schema(avro_schema({"name": "id", "type": "long"}), "AVRO"))
        broken = Schema(avro_schema({"name": "id", "type": "long"}, {"name": "must", "type": "string"}), "AVRO")
        self.assertFalse(client.test_compatibility(subject, broken))
        with self.assertRaises(SchemaRegistryError) as refused:
            client.register_schema(subject, broken)
        self.assertEqual(refused.exception.http_status_code, 409)
        client.set_compatibility(subject, "NONE")
        client.register_schema(subject, broken)
        self.assertEqual(client.get_latest_version(subject).version, 2)
        self.assertEqual(client.delete_subject(subject), [1, 2])
        self.assertEqual(client.delete_subject(subject, permanent=True), [1, 2])
        self.assertNotIn(subject, client.get_subjects())


if __name__ == "__main__":
    unittest.main()
