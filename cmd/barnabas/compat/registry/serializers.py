"""Runs Confluent's Python serializers against a registry: serializers.py URL DIR write|read.

"write" saves one record of each format in DIR. "read" decodes those of every language.
"""

import json
import sys
from pathlib import Path

from confluent_kafka.schema_registry import (
    Schema,
    SchemaReference,
    SchemaRegistryClient,
    header_schema_id_serializer,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.error import SchemaRegistryError
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

url, directory, action = sys.argv[1], Path(sys.argv[2]), sys.argv[3]
schemas = json.loads(Path(__file__).with_name("schemas.json").read_text())
order = schemas["order"]
files = json_format.ParseDict(schemas["PROTOBUF"], descriptor_pb2.FileDescriptorSet())
Order = message_factory.GetMessages(list(files.file))["shop.Order"]
values = {"AVRO": order, "JSON": order, "PROTOBUF": Order(**order)}


def new_client():
    """Returns a client without cached schemas."""
    return SchemaRegistryClient({"url": url})


def context(kind):
    return SerializationContext(kind, MessageField.VALUE, [])


def serializer(kind, config):
    client = new_client()
    if kind == "PROTOBUF":  # it registers its imports itself
        return ProtobufSerializer(Order, client, config)
    name = schemas[kind]["name"]
    client.register_schema(name, Schema(json.dumps(schemas[kind]["item"]), kind))
    schema = Schema(json.dumps(schemas[kind]["order"]), kind, [SchemaReference(name, name, 1)])
    if kind == "AVRO":
        return AvroSerializer(client, schema, conf=config)
    return JSONSerializer(schema, client, conf=config)


def deserializer(kind):
    if kind == "PROTOBUF":
        return ProtobufDeserializer(Order, {}, new_client())
    if kind == "AVRO":
        return AvroDeserializer(new_client())
    return JSONDeserializer(None, schema_registry_client=new_client())


def write(kind):
    record = serializer(kind, {})(values[kind], context(kind))
    (directory / f"python.{kind}").write_bytes(record)
    for config in ({}, {"use.latest.version": True}):
        again = serializer(kind, {"auto.register.schemas": False, **config})
        assert again(values[kind], context(kind)) == record, (kind, config)

    with_guid = context(kind)  # the serializer adds the schema's GUID to its headers
    config = {"schema.id.serializer": header_schema_id_serializer}
    payload = serializer(kind, config)(values[kind], with_guid)
    assert with_guid.headers
    assert deserializer(kind)(payload, with_guid) == values[kind], kind

    try:
        new_client().register_schema(f"{kind}-value", Schema('"boolean"', "AVRO"))
    except SchemaRegistryError as error:
        assert (error.http_status_code, error.error_code) == (409, 409), error
    else:
        raise AssertionError(f"an incompatible schema was registered for {kind}")


def read(kind):
    for language in ("python", "javascript"):
        got = deserializer(kind)((directory / f"{language}.{kind}").read_bytes(), context(kind))
        assert got == values[kind], (language, kind, got)
    assert new_client().get_versions(f"{kind}-value") == [1], f"{kind} has two ids for one schema"


for each in values:
    {"write": write, "read": read}[action](each)
    print(f"ok: Python {action}s {each}")
