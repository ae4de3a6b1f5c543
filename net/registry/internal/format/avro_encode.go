package format

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// encoder reads Avro's JSON encoding. It also accepts a union's value without its branch, a record
// without the fields that have defaults, and logical types as text. Unlike Avro's libraries, it
// rejects a document that it would have to guess at or change.
func (s *avroSchema) encoder(_ string, logical LogicalTypes, warn func(string)) (EncodeFunc, error) {
	return func(dst, document []byte) ([]byte, error) {
		root, err := parseDocument(document)
		if err != nil {
			return nil, err
		}
		e := avroEncoder{out: dst, logical: logical, budget: budget{steps: -32 * len(document)}}
		e.maxBytes = len(dst) + 8*len(document) + maxDecodedBytes
		err = e.value(s.root, root, 0)
		if err == nil && e.warning != "" {
			warn(e.warning)
		}
		switch {
		case e.exceeded != nil:
			return nil, e.exceeded
		case err != nil:
			return nil, errors.New(abbreviate(err.Error()))
		case s.root.kind == "bytes": // Confluent's serializers write top-level bytes without a length
			_, n := binary.Varint(e.out[len(dst):])
			return slices.Delete(e.out, len(dst), len(dst)+n), nil
		}
		return e.out, nil
	}, nil
}

// avroEncoder encodes one document. Trying the branches of unions and expanding defaults can both be
// exponential, so it has a budget.
type avroEncoder struct {
	out      []byte
	logical  LogicalTypes
	budget   budget
	maxBytes int
	exceeded error  // the limit that has ended the encoding
	warning  string // about a value in out, or ""

	isInDefault bool // the value comes from the schema, where a union's value names no branch
	isConverted bool // the last scalar was rounded, or read as another type than JSON gives it
}

// fieldError is an error inside a field, an array's element or a map's value.
type fieldError struct {
	name  string
	cause error
}

func (e *fieldError) Error() string {
	if _, isNested := e.cause.(*fieldError); isNested {
		return "field " + e.name + "." + strings.TrimPrefix(e.cause.Error(), "field ")
	}
	return "field " + e.name + ": " + e.cause.Error()
}

func (e *fieldError) Unwrap() error { return e.cause }

// errAmbiguous marks a value that fits its type in more than one way.
var errAmbiguous = errors.New("ambiguous")

func (e *avroEncoder) long(n int64) { e.out = binary.AppendVarint(e.out, n) }

func (e *avroEncoder) string(s string) {
	e.long(int64(len(s)))
	e.out = append(e.out, s...)
}

func (e *avroEncoder) value(t *avroType, d datum, depth int) error {
	steps := 1 + len(d.children) + (len(t.branches)+len(t.symbols))/64
	if d.children == nil {
		steps += len(d.raw) / 64
	}
	if depth > maxDataDepth {
		e.exceeded = errDataDepth
	} else if !e.budget.spend(steps) || len(e.out) > e.maxBytes {
		e.exceeded = errTooExpensive
	}
	switch {
	case e.exceeded != nil:
		return e.exceeded
	case t.kind == "union":
		return e.union(t, d, depth)
	case t.kind == "record" && d.isObject():
		return e.record(t, d, depth)
	case t.kind == "map" && d.isObject(), t.kind == "array" && d.isArray():
		return e.collection(t, d, depth)
	}
	return e.scalar(t, d)
}

// membersOf indexes the members of an object.
func membersOf(d datum) (map[string]*datum, error) {
	members := make(map[string]*datum, len(d.children))
	for i, member := range d.children {
		if members[member.name] != nil {
			return nil, fmt.Errorf("%q appears twice", member.name)
		}
		members[member.name] = &d.children[i]
	}
	return members, nil
}

func (e *avroEncoder) record(t *avroType, d datum, depth int) error {
	for _, member := range d.children {
		if t.fieldByName[member.name] == nil && !e.isInDefault {
			return fmt.Errorf("record %q has no field %q", t.name, member.name)
		}
	}
	members, err := membersOf(d)
	if err != nil {
		return err
	}
	for _, f := range t.fields {
		switch member := members[f.name]; {
		case member != nil:
			err = e.value(t.typeOf(f), *member, depth+1)
		case f.hasDefault:
			err = e.defaultValue(f, depth+1)
		default:
			err = errors.New("missing, and has no default")
		}
		if err != nil {
			return &fieldError{f.name, err}
		}
	}
	return nil
}

func (e *avroEncoder) defaultValue(f *avroField, depth int) error {
	logical, wasInDefault := e.logical, e.isInDefault
	defer func() { e.logical, e.isInDefault = logical, wasInDefault }()
	e.logical, e.isInDefault = LogicalRaw, true
	text := formatJSON(f.defaultValue, false)
	e.budget.spend(len(text) / 16)
	if e.value(f.typ, readDatum(text, 0), depth) != nil {
		return fmt.Errorf("missing, and its default %.60s is invalid", text)
	}
	return nil
}

// collection writes an array or a map as one block.
func (e *avroEncoder) collection(t *avroType, d datum, depth int) error {
	if d.isObject() {
		if _, err := membersOf(d); err != nil {
			return err
		}
	}
	if len(d.children) > 0 {
		e.long(int64(len(d.children)))
	}
	for i, item := range d.children {
		if d.isObject() {
			e.string(item.name)
		}
		switch err := e.value(t.element, item, depth+1); {
		case err != nil && d.isObject():
			return &fieldError{item.name, err}
		case err != nil:
			return &fieldError{fmt.Sprint(i), err}
		}
	}
	e.long(0)
	return nil
}
