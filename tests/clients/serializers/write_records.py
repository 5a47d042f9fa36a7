"""write_records.py BOOTSTRAP TOPIC REGISTRY_URL: writes records with confluent-kafka's three serializers.

tests/integration/harness/serializers.py runs it, and has the JSON that is expected for them.
"""

import datetime
import decimal
import json
import sys
import uuid

import order_pb2
from confluent_kafka import Producer
from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, record_subject_name_strategy
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import SerializationContext

MOMENT = datetime.datetime(2024, 2, 29, 12, 30, 15, 123456, datetime.timezone.utc)
CUSTOMER = {"name": "Zoë <z>"}
SETTINGS = {"subject.name.strategy": record_subject_name_strategy}


def reference(registry, name, schema):
    registry.register_schema(name, schema)
    return SchemaReference(name, name, 1)


def avro_record(name, fields, *references):
    return Schema(json.dumps({"type": "record", "name": name, "namespace": "avro.shop",
                              "fields": [{"name": field, "type": kind} for field, kind in fields.items()]}), "AVRO", list(references))


def avro_records(registry, context):
    def logical(base, name, **more):
        return {"type": base, "logicalType": name, **more}

    address = reference(registry, "avro.shop.Address", avro_record("Address", {"since": logical("int", "date")}))
    customer = reference(registry, "avro.shop.Customer", avro_record("Customer", {"name": "string", "address": "avro.shop.Address"}, address))
    fields = {
        "id": ("long", 2**63 - 1),
        "customer": ("avro.shop.Customer", {**CUSTOMER, "address": {"since": MOMENT.date()}}),
        "total": (logical("bytes", "decimal", precision=28, scale=2), decimal.Decimal("-12345678901234567890123.40")),
        "tax": ({**logical("fixed", "decimal", precision=9, scale=3), "name": "Tax", "size": 4}, decimal.Decimal("0.075")),
        "created": (logical("long", "timestamp-millis"), MOMENT),
        "paid": (["null", logical("long", "timestamp-micros")], MOMENT),
        "local": (logical("long", "local-timestamp-millis"), MOMENT.replace(tzinfo=None)),
        "time": (logical("long", "time-micros"), MOMENT.time()),
        "token": (logical("string", "uuid"), uuid.UUID(int=1)),
        "note": (["null", "string"], None),
        "state": ({"type": "enum", "name": "State", "symbols": ["NEW", "PAID"]}, "PAID"),
        "prices": ({"type": "map", "values": {"type": "array", "items": "double"}}, {"a": [0.1, -2.5], "b": []}),
        "code": ("bytes", b"\xff\0"),
    }
    order = avro_record("Order", {name: kind for name, (kind, _) in fields.items()}, customer)
    yield (AvroSerializer(registry, '"string"', conf=SETTINGS)("order-1", context),
           AvroSerializer(registry, order, conf=SETTINGS)({name: value for name, (_, value) in fields.items()}, context))


def protobuf_records(registry, context):
    def serialize(message):
        return ProtobufSerializer(type(message), registry, SETTINGS)(message, context)

    line = order_pb2.Order.Line(code=b"\xff\0", price=0.1)
    yield serialize(order_pb2.OrderKey(id=2)), serialize(order_pb2.Order(
        id=2**63 - 1, customer=CUSTOMER, created_at=MOMENT, note={"value": "fragile"}, counts={"a": 1}, lines=[line]))
    yield None, serialize(line)


def json_records(registry, context):
    def schema(title, properties, *references):
        return Schema(json.dumps({"$schema": "http://json-schema.org/draft-07/schema#", "title": title, "type": "object",
                                  "properties": properties}), "JSON", list(references))

    customer = reference(registry, "customer.json", schema("Customer", {"name": {"type": "string"}}))
    order = schema("Order", {"id": {"type": "integer"}, "customer": {"$ref": "customer.json"}}, customer)
    yield b"plain", JSONSerializer(order, registry, conf=SETTINGS)({"id": 2**63 - 1, "customer": CUSTOMER}, context)


def main(bootstrap, topic, url):
    registry = SchemaRegistryClient({"url": url})
    producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
    for records in (avro_records, protobuf_records, json_records):
        for key, value in records(registry, SerializationContext(topic, "value")):
            producer.produce(topic, value, key)
    return producer.flush(60)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
