package serde

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/registry/internal/format"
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
}

// Decode converts a key or a value to JSON. header is the value of the record's KeyHeader or
// ValueHeader, or nil if it has none.
func (c *Client) Decode(ctx context.Context, data, header []byte) (Decoded, error) {
	if len(header) > 0 {
		data = slices.Concat(header, data)
	}
	var key schemaKey
	switch {
	case len(data) >= 5 && data[0] == magicID:
		id := binary.BigEndian.Uint32(data[1:])
		if id > math.MaxInt32 {
			return Decoded{}, ErrNotEncoded
		}
		key.id, data = int(id), data[5:]
	case len(header) >= 17 && data[0] == magicGUID:
		key.guid = fmt.Sprintf("%x-%x-%x-%x-%x", data[1:5], data[5:7], data[7:9], data[9:11], data[11:17])
		data = data[17:]
	default:
		return Decoded{}, ErrNotEncoded
	}
	schema, err := c.schema(ctx, key)
	if err != nil {
		return Decoded{}, fmt.Errorf("%v: %w", key, err)
	}
	document, err := schema.Decode(data)
	if err != nil {
		return Decoded{}, fmt.Errorf("the data does not match %v: %w", key, err)
	}
	return Decoded{JSON: document, Type: string(schema.Type()), ID: key.id, GUID: key.guid}, nil
}

func (k schemaKey) String() string {
	if k.guid != "" {
		return "schema " + k.guid
	}
	return fmt.Sprintf("schema %d", k.id)
}

func (c *Client) schema(ctx context.Context, key schemaKey) (*format.Schema, error) {
	e, ok := c.cache.get(key)
	if !ok {
		e.schema, e.err = c.fetch(ctx, key)
		e.expires = time.Now().Add(failureTTL)
		if ctx.Err() == nil {
			c.cache.put(key, e)
		}
	}
	return e.schema, e.err
}

func (c *Client) fetch(ctx context.Context, key schemaKey) (*format.Schema, error) {
	var found sr.SubjectSchema
	var err error
	if key.guid != "" {
		found, err = c.registry.SchemaByGUID(ctx, key.guid)
	} else {
		found.Schema, err = c.registry.SchemaByID(ctx, key.id)
	}
	if err != nil {
		return nil, requestError(err)
	}
	return c.parse(ctx, found.Schema)
}
