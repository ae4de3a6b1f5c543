package serde

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"barnabas/net/registry/internal/format"
	"barnabas/net/registry/internal/state"
)

// The record headers in which a serializer may put the schema's GUID, instead of prefixing the data
// with its id.
const (
	KeyHeader   = "__key_schema_id"
	ValueHeader = "__value_schema_id"
)

// The first byte of the wire format says how the schema is identified.
const (
	magicID   = 0 // by a 4-byte id
	magicGUID = 1 // by a 16-byte GUID
)

// ErrNotEncoded is the error for data that does not start with a schema id.
var ErrNotEncoded = errors.New("not in the schema registry's wire format")

// Decoded is a decoded key or value.
type Decoded struct {
	JSON []byte // one line: Avro's JSON encoding, Protobuf's JSON mapping, or the JSON document
	Type string // AVRO, PROTOBUF or JSON
	ID   int    // 0 if the record names its schema by GUID
	GUID string // empty if the record names its schema by id

	// Message and OtherMessage are set only if a Protobuf record fits two message types, because
	// clients number nested types in two ways. JSON holds Message, as Java's deserializer reads it.
	Message, OtherMessage string
}

// DecodeOptions control Decode.
type DecodeOptions struct {
	// Subject is the record's TOPIC-key or TOPIC-value, which selects the context of its schema. If the
	// subject is empty or lacks the schema, the context is that of the registry's URL.
	Subject string
	// LogicalTypes is how decimals, dates, times and UUIDs are written: "text" for 12.34 and
	// "2026-01-31", or "raw", the default, for their underlying types.
	LogicalTypes string
	// BareUnions writes the value of an Avro union without its type: 1 instead of {"int":1}.
	BareUnions bool
	// ProtoDefaults also writes the Protobuf fields that have their default value and no presence.
	ProtoDefaults bool
	// ProtoNames names Protobuf fields as their schema does: order_id instead of orderId.
	ProtoNames bool
	// MaxMemory, if set, roughly bounds the bytes for decoding the value, and those for the cached
	// schemas. A value or a schema that needs more is an error.
	MaxMemory int
	// Context, if set, is the context of the schema, such as ".prod" or ".". It overrides Subject.
	Context string
}

// parsedExpansion is the typical ratio of a parsed schema's memory to its text.
const parsedExpansion = 25

// Decode converts a key or a value to JSON. header is the value of the record's KeyHeader or
// ValueHeader, or nil if it has none.
func (c *Client) Decode(ctx context.Context, data, header []byte, opts DecodeOptions) (Decoded, error) {
	key, data, err := splitPayload(data, header, opts)
	if err != nil {
		return Decoded{}, err
	}
	schema, err := c.schema(ctx, key, cmp.Or(opts.MaxMemory/parsedExpansion, maxResponseBytes))
	if err != nil {
		return Decoded{}, fmt.Errorf("%v: %w", key, err)
	}
	decoded := Decoded{Type: string(schema.Type()), ID: key.id, GUID: key.guid}
	decoded.JSON, err = schema.Decode(data, format.DecodeOptions{
		LogicalTypes: format.LogicalTypes(opts.LogicalTypes), BareUnions: opts.BareUnions, MaxMemory: opts.MaxMemory,
		ProtoDefaults: opts.ProtoDefaults, ProtoNames: opts.ProtoNames,
		OnAmbiguity: func(chosen, other string) { decoded.Message, decoded.OtherMessage = chosen, other },
	})
	if errors.Is(err, format.ErrValueTooLarge) {
		return Decoded{}, err
	}
	if err != nil {
		return Decoded{}, fmt.Errorf("the data does not match %v: %w", key, err)
	}
	return decoded, nil
}

// splitPayload separates the name of a schema from the data that it describes.
func splitPayload(data, header []byte, opts DecodeOptions) (schemaKey, []byte, error) {
	if len(header) > 0 {
		data = slices.Concat(header, data)
	}
	key := schemaKey{subject: opts.Subject}
	switch {
	case len(data) >= 5 && data[0] == magicID:
		id := binary.BigEndian.Uint32(data[1:])
		if id > math.MaxInt32 {
			return key, nil, ErrNotEncoded
		}
		key.id, data = int(id), data[5:]
	case len(header) >= 17 && data[0] == magicGUID:
		key.guid = fmt.Sprintf("%x-%x-%x-%x-%x", data[1:5], data[5:7], data[7:9], data[9:11], data[11:17])
		data = data[17:]
	default:
		return key, nil, ErrNotEncoded
	}
	if opts.Context == "" {
		return key, data, nil
	}
	chosen, err := state.ParseContext(opts.Context)
	key.subject = ":" + chosen.Name() + ":"
	return key, data, err
}

func (k schemaKey) String() string {
	if k.guid != "" {
		return "schema " + k.guid
	}
	return fmt.Sprintf("schema %d", k.id)
}

func (c *Client) schema(ctx context.Context, key schemaKey, maxBytes int) (*format.Schema, error) {
	e, ok := c.cache.get(key)
	if !ok {
		e.schema, e.err = c.fetch(ctx, key, maxBytes)
		if e.err != nil {
			e.expires = time.Now().Add(failureTTL)
		}
		if ctx.Err() == nil {
			c.cache.put(key, e, min(maxBytes, maxCacheBytes))
		}
	}
	return e.schema, e.err
}

func (c *Client) fetch(ctx context.Context, key schemaKey, maxBytes int) (*format.Schema, error) {
	var found *registered
	var err error
	if key.guid != "" {
		found, err = c.getByGUID(ctx, key.guid, key.subject)
	} else {
		found, err = c.getByID(ctx, key.id, key.subject)
	}
	if err != nil {
		return nil, err
	}
	if found.transformsPayload() { // ciphertext can pass for a value
		return nil, errors.New("the schema has encoding rules, such as for encryption, which are not supported")
	}
	return c.parse(ctx, found, maxBytes)
}
