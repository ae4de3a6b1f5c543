package serde

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync/atomic"

	"barnabas/net/registry/internal/format"
)

// Selector names the schema to encode with: by ID if that is set, and otherwise by Subject.
type Selector struct {
	ID      int
	Subject string // with ID, it selects the context, as in DecodeOptions
	Version int    // of Subject; 0 means the latest
	Message string // a Protobuf message type; the default is the first of the file

	// LogicalTypes is how the documents spell decimals, dates, times and UUIDs: "text" or "raw", as
	// in DecodeOptions. By default both are accepted, and a string that could be either is rejected.
	LogicalTypes string
}

// Encoder converts JSON to the wire format of one schema. It is safe for concurrent use.
type Encoder struct {
	id      int
	subject string // as the registry names it; empty if the schema was selected by id
	encode  format.EncodeFunc
	warning atomic.Pointer[string]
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
	e := &Encoder{id: sel.ID}
	var found *registered
	var err error
	if sel.ID != 0 {
		found, err = c.getByID(ctx, sel.ID, sel.Subject)
	} else {
		found, err = c.getVersion(ctx, sel.Subject, cmp.Or(sel.Version, -1))
	}
	if err != nil {
		return nil, err
	}
	// Ignoring an encryption rule would write plaintext.
	if len(found.RuleSet.Domain) > 0 || found.transformsPayload() {
		return nil, errors.New("the schema has data contract rules, such as for encryption, which are not supported")
	}
	schema, err := c.parse(ctx, found, maxResponseBytes)
	if err != nil {
		return nil, err
	}
	warn := func(warning string) { e.warning.CompareAndSwap(nil, &warning) }
	e.encode, err = schema.WarningEncoder(sel.Message, format.LogicalTypes(sel.LogicalTypes), warn)
	if err != nil {
		return nil, err
	}
	if sel.ID == 0 {
		e.id, e.subject = found.ID, found.Subject
	}
	return e, nil
}

// Encode validates a JSON document, and returns it in the wire format.
func (e *Encoder) Encode(document []byte) ([]byte, error) {
	data, err := e.encode(binary.BigEndian.AppendUint32([]byte{magicID}, uint32(e.id)), document)
	if err != nil {
		return nil, fmt.Errorf("does not match schema %d: %w", e.id, err)
	}
	return data, nil
}

// Warning describes the first value that Encode has accepted although it looks like a mistake, or
// returns "".
func (e *Encoder) Warning() string {
	if warning := e.warning.Load(); warning != nil {
		return *warning
	}
	return ""
}
