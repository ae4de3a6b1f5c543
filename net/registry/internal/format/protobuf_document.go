package format

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// protoSlot is the place of a value, or of a list of values, in a message's JSON.
type protoSlot struct {
	field   protoreflect.FieldDescriptor   // nil at the root, and for an unknown member
	message protoreflect.MessageDescriptor // nil for a scalar
}

func slotOf(f protoreflect.FieldDescriptor) protoSlot {
	if f == nil {
		return protoSlot{}
	}
	return protoSlot{f, f.Message()}
}

func (at protoSlot) typeName() protoreflect.FullName {
	if at.message == nil {
		return ""
	}
	return at.message.FullName()
}

func (at protoSlot) isLogical() bool {
	return at.typeName() == decimalMessage || at.typeName() == dateMessage
}

// wellKnownName returns the name of a message in the package google.protobuf, or "".
func (at protoSlot) wellKnownName() string {
	if at.typeName().Parent() != "google.protobuf" {
		return ""
	}
	return string(at.message.Name())
}

// holdsAnyJSON reports whether the slot takes arbitrary JSON, whose numbers become doubles.
func (at protoSlot) holdsAnyJSON() bool {
	return slices.Contains([]string{"Struct", "Value", "ListValue"}, at.wellKnownName())
}

// protoRewriter replaces the scalars and the logical types in the JSON of a message.
type protoRewriter struct {
	*protoSchema
	replace func(protoSlot, datum) ([]byte, error)
}

func (w protoRewriter) rewrite(m protoreflect.MessageDescriptor, document []byte) ([]byte, error) {
	root, err := parseDocument(document)
	if err != nil {
		return nil, err
	}
	return w.append(nil, protoSlot{message: m}, root, 0)
}

func (w protoRewriter) append(dst []byte, at protoSlot, d datum, depth int) (_ []byte, err error) {
	switch {
	case !d.isArray() && (!d.isObject() || at.isLogical()):
		replaced, err := w.replace(at, d)
		return append(dst, replaced...), err
	case depth > 2*maxDataDepth: // protojson rejects it
		return append(dst, d.raw...), nil
	}
	memberSlot := w.membersOf(at, d)
	dst = append(dst, d.raw[0])
	for i, child := range d.children {
		if i > 0 {
			dst = append(dst, ',')
		}
		inner := at
		if d.isObject() {
			inner = memberSlot(child.name)
			dst = append(appendJSONString(dst, child.name), ':')
		}
		dst, err = w.append(dst, inner, child, depth+1)
		if err != nil {
			return nil, &fieldError{cmp.Or(child.name, fmt.Sprint(i)), err}
		}
	}
	return append(dst, d.raw[len(d.raw)-1]), nil
}

// membersOf returns a lookup of the slots of an object's members.
func (w protoRewriter) membersOf(at protoSlot, object datum) func(name string) protoSlot {
	isAny := at.wellKnownName() == "Any"
	if i := slices.IndexFunc(object.children, func(d datum) bool { return d.name == "@type" }); isAny && i >= 0 {
		if packed, err := w.types.FindMessageByURL(object.children[i].text()); err == nil {
			at = protoSlot{message: packed.Descriptor()}
		}
	}
	return func(name string) protoSlot {
		switch {
		case at.message == nil:
			return protoSlot{}
		case at.holdsAnyJSON(), isAny && at.wellKnownName() != "" && name == "value":
			return at
		case at.message.IsMapEntry():
			name = "value"
		case strings.HasPrefix(name, "["):
			if extension, err := w.types.FindExtensionByName(protoreflect.FullName(strings.Trim(name, "[]"))); err == nil {
				return slotOf(extension.TypeDescriptor())
			}
		}
		return slotOf(cmp.Or(at.message.Fields().ByJSONName(name), at.message.Fields().ByTextName(name)))
	}
}

var jsonNumber = regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$`)

// checkScalar rejects the values that protojson would change, or reject without naming their field.
func (at protoSlot) checkScalar(d datum) error {
	switch name := at.wellKnownName(); {
	case at.holdsAnyJSON() && d.isNumber():
		return checkFloat("double", d)
	case at.holdsAnyJSON(), d.isNull(), d.isObject():
		return nil
	case at.message != nil:
		isTruncated := name == "Timestamp" && belowNanosecond.MatchString(d.text())
		if isTruncated || protojson.Unmarshal([]byte(d.raw), dynamicpb.NewMessage(at.message)) != nil {
			return d.mismatch(string(at.typeName()))
		}
		return slotOf(at.message.Fields().ByName("value")).checkScalar(d) // of a wrapper
	case at.field == nil:
		return nil
	}
	switch kind := at.field.Kind().String(); {
	case kind == "bytes" && d.isString() && !isStrictBase64(d.text()):
		return d.mismatch("bytes in base64")
	case slices.Contains([]string{"bool", "enum", "string", "bytes"}, kind):
	case floatBits[kind] > 0 && slices.Contains([]string{"NaN", "Infinity", "-Infinity"}, d.text()):
	case !d.isNumber() && !jsonNumber.MatchString(d.text()):
		return d.mismatch(kind)
	case floatBits[kind] > 0:
		return checkFloat(kind, d)
	}
	return nil
}

var standardAlphabet = strings.NewReplacer("-", "+", "_", "/")

// isStrictBase64 accepts both alphabets, with or without padding, but no bits that decoding drops.
func isStrictBase64(text string) bool {
	_, err := base64.RawStdEncoding.Strict().DecodeString(standardAlphabet.Replace(strings.TrimRight(text, "=\r\n")))
	return err == nil
}
