package format

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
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

// logicalToText keeps a value that has no text, such as a date without a day.
func logicalToText(at protoSlot, d datum) ([]byte, error) {
	name := at.typeName()
	var v struct {
		protoDecimal
		protoDate
	}
	isKnown := at.isLogical() && json.Unmarshal([]byte(d.raw), &v) == nil // a reference may redefine the type
	if isKnown && name == decimalMessage {
		n, ok := decimalOf(v.Value, v.Scale)
		if ok {
			_, _, ok = at.fitDecimal(n)
		}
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

func logicalFromText(at protoSlot, d datum) ([]byte, error) {
	if d.isObject() || d.isNull() {
		return []byte(d.raw), at.checkUnscaled(d)
	}
	if at.typeName() == decimalMessage {
		n, ok := parseDecimal(d.text())
		if !ok {
			return nil, d.mismatch("a decimal")
		}
		n, declared, ok := at.fitDecimal(n)
		if !ok {
			return nil, d.mismatch(declared.String())
		}
		return json.Marshal(protoDecimal{n.bytes(0), len(n.digits()), n.scale})
	}
	day, err := time.Parse(time.DateOnly, d.text())
	if err != nil || day.Year() == 0 { // the year 0 would mean a date without a year
		return nil, d.mismatch(`a date such as "2026-01-31"`)
	}
	return json.Marshal(protoDate{day.Year(), day.Month(), day.Day()})
}

// checkUnscaled rejects digits in place of a decimal's base64, if the precision shows the mistake.
func (at protoSlot) checkUnscaled(d datum) error {
	for _, c := range d.children {
		if c.name == "value" && c.isString() && !isStrictBase64(c.text()) {
			return c.mismatch("bytes in base64")
		}
	}
	var v protoDecimal
	hasDigits := slices.ContainsFunc(d.children, func(c datum) bool { return c.name == "value" && jsonNumber.MatchString(c.text()) })
	if !hasDigits || json.Unmarshal([]byte(d.raw), &v) != nil {
		return nil
	}
	n, ok := decimalOf(v.Value, v.Scale)
	if precision := cmp.Or(v.Precision, at.parameter("precision", 0)); ok && precision > 0 && len(n.digits()) > precision {
		return fmt.Errorf("the value is base64 for %v, which exceeds the precision %d; write a number, or pass --logical-types raw",
			n, precision)
	}
	return nil
}

func (s *protoSchema) hasLogicalTypes() bool {
	_, errDecimal := s.types.FindMessageByName(decimalMessage)
	_, errDate := s.types.FindMessageByName(dateMessage)
	return errDecimal == nil || errDate == nil
}

// fitDecimal gives a number the scale that its field declares. It fails if that would round the
// number, or exceed the declared precision.
func (at protoSlot) fitDecimal(n decimal) (decimal, decimalType, bool) {
	t := decimalType{precision: cmp.Or(at.parameter("precision", 0), maxDecimalDigits), scale: at.parameter("scale", n.scale)}
	n, isExact := n.withScale(t.scale)
	return n, t, isExact && len(n.digits()) <= t.precision
}

// parameter returns a count of digits in the field's option confluent.field_meta, or else a default.
func (at protoSlot) parameter(name string, value int) int {
	if at.field == nil {
		return value
	}
	for option, meta := range at.field.Options().ProtoReflect().Range {
		if option.FullName() != "confluent.field_meta" || option.Message() == nil {
			continue
		}
		if params := option.Message().Fields().ByName("params"); params != nil && params.IsMap() {
			text := meta.Message().Get(params).Map().Get(protoreflect.ValueOfString(name).MapKey()).String()
			if n, err := strconv.Atoi(text); err == nil && n >= 0 && n <= maxDecimalDigits {
				return n
			}
		}
	}
	return value
}
