package format

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// The messages that stand for logical types, and that Protobuf's JSON mapping leaves as objects.
const (
	decimalMessage protoreflect.FullName = "confluent.type.Decimal"
	dateMessage    protoreflect.FullName = "google.type.Date"
)

type protoDecimal struct {
	Value     []byte `json:"value"`
	Precision int    `json:"precision"` // 0 means unlimited
	Scale     int    `json:"scale"`
}

type protoDate struct {
	Year  int        `json:"year"`
	Month time.Month `json:"month"`
	Day   int        `json:"day"`
}

// logicalConverter returns the other form of a decimalMessage or a dateMessage.
type logicalConverter func(protoreflect.FullName, datum) ([]byte, error)

// logicalToText keeps a value that has no text, such as a date without a day.
func logicalToText(name protoreflect.FullName, d datum) ([]byte, error) {
	var v struct {
		protoDecimal
		protoDate
	}
	isKnown := json.Unmarshal([]byte(d.raw), &v) == nil // a reference may redefine the type
	if isKnown && name == decimalMessage {
		n, ok := decimalOf(v.Value, v.Scale)
		if ok && (v.Precision == 0 || len(n.digits()) <= v.Precision) {
			return []byte(n.String()), nil
		}
	}
	if isKnown && name == dateMessage && v.Year > 0 {
		text := fmt.Sprintf("%04d-%02d-%02d", v.Year, v.Month, v.Day)
		if _, err := time.Parse(time.DateOnly, text); err == nil {
			return json.Marshal(text)
		}
	}
	return []byte(d.raw), nil
}

func logicalFromText(name protoreflect.FullName, d datum) ([]byte, error) {
	if d.isObject() || d.isNull() {
		return []byte(d.raw), nil
	}
	if name == decimalMessage {
		n, ok := parseDecimal(d.text())
		if !ok {
			return nil, d.mismatch("a decimal")
		}
		return json.Marshal(protoDecimal{n.bytes(0), len(n.digits()), n.scale})
	}
	day, err := time.Parse(time.DateOnly, d.text())
	if err != nil {
		return nil, d.mismatch(`a date such as "2026-01-31"`)
	}
	return json.Marshal(protoDate{day.Year(), day.Month(), day.Day()})
}

// convertLogical converts the logical types in the JSON of a message, except inside Any.
func (s *protoSchema) convertLogical(m protoreflect.MessageDescriptor, document []byte, convert logicalConverter) ([]byte, error) {
	_, errDecimal := s.types.FindMessageByName(decimalMessage)
	_, errDate := s.types.FindMessageByName(dateMessage)
	if errDecimal != nil && errDate != nil {
		return document, nil
	}
	root, err := parseDocument(document)
	if err != nil {
		return nil, err
	}
	return convert.append(nil, m, root)
}

// append converts a message, a list of them, or the map whose entry type is m. Any other value has a
// nil m.
func (convert logicalConverter) append(dst []byte, m protoreflect.MessageDescriptor, d datum) (_ []byte, err error) {
	if m != nil && !d.isArray() && (m.FullName() == decimalMessage || m.FullName() == dateMessage) {
		converted, err := convert(m.FullName(), d)
		return append(dst, converted...), err
	}
	if m == nil || d.children == nil {
		return append(dst, d.raw...), nil
	}
	dst = append(dst, d.raw[0])
	for i, child := range d.children {
		if i > 0 {
			dst = append(dst, ',')
		}
		inner, name := m, fmt.Sprint(i)
		if d.isObject() {
			inner, name = memberType(m, child.name), child.name
			dst = append(appendJSONString(dst, name), ':')
		}
		if dst, err = convert.append(dst, inner, child); err != nil {
			return nil, &fieldError{name, err}
		}
	}
	return append(dst, d.raw[len(d.raw)-1]), nil
}

// memberType returns the message type of a member of m's JSON object, or nil.
func memberType(m protoreflect.MessageDescriptor, name string) protoreflect.MessageDescriptor {
	if m.IsMapEntry() {
		name = "value"
	}
	if f := cmp.Or(m.Fields().ByJSONName(name), m.Fields().ByTextName(name)); f != nil {
		return f.Message()
	}
	return nil
}
