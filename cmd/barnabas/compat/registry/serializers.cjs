// Runs Confluent's JavaScript serializers against a registry: node serializers.cjs URL DIR
// It saves one record of each format in DIR, and decodes those of every language.
const assert = require("node:assert/strict");
const { readFileSync, writeFileSync } = require("node:fs");
const { create, createFileRegistry, createMutableRegistry, fromJson } = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");
const confluent = require("@confluentinc/schemaregistry");

const [url, directory] = process.argv.slice(2);
const schemas = JSON.parse(readFileSync(`${__dirname}/schemas.json`, "utf8"));
const { VALUE } = confluent.SerdeType;

/** Returns a client without cached schemas. */
const newClient = () => new confluent.SchemaRegistryClient({ baseURLs: [url] });

/** @param {string} kind */
async function serialize(kind) {
  const client = newClient();
  if (kind === "PROTOBUF") {
    // This serializer registers its imports itself.
    const files = createFileRegistry(fromJson(FileDescriptorSetSchema, schemas[kind]));
    const Order = files.getMessage("shop.Order");
    assert.ok(Order);
    const config = { autoRegisterSchemas: true, registry: createMutableRegistry(files) };
    return new confluent.ProtobufSerializer(client, VALUE, config).serialize(kind, create(Order, schemas.order));
  }
  const { name, item, order } = schemas[kind];
  await client.register(name, { schemaType: kind, schema: JSON.stringify(item) });
  const references = [{ name, subject: name, version: 1 }];
  await client.register(`${kind}-value`, { schemaType: kind, schema: JSON.stringify(order), references });
  const Serializer = kind === "AVRO" ? confluent.AvroSerializer : confluent.JsonSerializer;
  return new Serializer(newClient(), VALUE, { useLatestVersion: true, validate: true }).serialize(kind, schemas.order);
}

async function main() {
  const deserializers = {
    AVRO: new confluent.AvroDeserializer(newClient(), VALUE, {}),
    JSON: new confluent.JsonDeserializer(newClient(), VALUE, { validate: true }),
    PROTOBUF: new confluent.ProtobufDeserializer(newClient(), VALUE, {}),
  };
  for (const [kind, deserializer] of Object.entries(deserializers)) {
    writeFileSync(`${directory}/javascript.${kind}`, await serialize(kind));
    for (const language of ["javascript", "python"]) {
      const got = await deserializer.deserialize(kind, readFileSync(`${directory}/${language}.${kind}`));
      assert.deepEqual({ id: got.id, item: { sku: got.item.sku } }, schemas.order, `${language}.${kind}`);
    }
    await assert.rejects(newClient().register(`${kind}-value`, { schema: '"boolean"' }), { errorCode: 409 });
    console.log(`ok: JavaScript writes and reads ${kind}`);
  }
}

main();
