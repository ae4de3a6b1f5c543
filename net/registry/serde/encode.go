package serde

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/net/registry/internal/format"
)

// Selector names the schema to encode with: by ID if that is set, and otherwise by Subject.
type Selector struct {
	ID      int
	Subject string
	Version int    // of Subject; 0 means the latest
	Message string // a Protobuf message type; the default is the first of the file
}

// Encoder converts JSON to the wire format of one schema. It is safe for concurrent use.
type Encoder struct {
	id     int
	encode format.EncodeFunc
}

// Encoder fetches a schema, and returns its encoder.
func (c *Client) Encoder(ctx context.Context, sel Selector) (*Encoder, error) {
	e, err := c.newEncoder(ctx, sel)
	switch {
	case err == nil:
		return e, nil
	case sel.ID != 0:
		return nil, fmt.Errorf("schema %d: %w", sel.ID, err)
	case sel.Version != 0:
		return nil, fmt.Errorf("subject %q version %d: %w", sel.Subject, sel.Version, err)
	}
	return nil, fmt.Errorf("subject %q: %w", sel.Subject, err)
}

func (c *Client) newEncoder(ctx context.Context, sel Selector) (*Encoder, error) {
	found := sr.SubjectSchema{ID: sel.ID}
	var err error
	if sel.ID != 0 {
		found.Schema, err = c.registry.SchemaByID(ctx, sel.ID)
	} else {
		found, err = c.registry.SchemaByVersion(ctx, sel.Subject, cmp.Or(sel.Version, -1))
	}
	if err != nil {
		return nil, requestError(err)
	}
	// Ignoring an encryption rule would write plaintext.
	if rules := found.SchemaRuleSet; rules != nil && len(rules.DomainRules) > 0 {
		return nil, errors.New("the schema has data contract rules, which are not supported")
	}
	schema, err := c.parse(ctx, found.Schema)
	if err != nil {
		return nil, err
	}
	encode, err := schema.Encoder(sel.Message)
	if err != nil {
		return nil, err
	}
	return &Encoder{found.ID, encode}, nil
}

// Encode validates a JSON document, and returns it in the wire format.
func (e *Encoder) Encode(document []byte) ([]byte, error) {
	data, err := e.encode(binary.BigEndian.AppendUint32([]byte{magicID}, uint32(e.id)), document)
	if err != nil {
		return nil, fmt.Errorf("does not match schema %d: %w", e.id, err)
	}
	return data, nil
}
