package format

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

func (e *avroEncoder) scalar(t *avroType, d datum) error {
	switch {
	case t.kind == "null" && d.isNull():
	case t.kind == "boolean" && d.raw == "false":
		e.out = append(e.out, 0)
	case t.kind == "boolean" && d.raw == "true":
		e.out = append(e.out, 1)
	case t.kind == "string" && d.isString():
		e.string(d.text())
	case t.kind == "enum" && d.isString():
		i := slices.Index(t.symbols, d.text())
		if i < 0 {
			return d.mismatch("a symbol of " + t.label())
		}
		e.long(int64(i))
	case t.kind == "int", t.kind == "long":
		return e.integer(t, d)
	case t.kind == "float", t.kind == "double":
		return e.float(t, d)
	case t.kind == "bytes", t.kind == "fixed":
		return e.bytes(t, d)
	default:
		return d.mismatch(t.label())
	}
	return nil
}

func (e *avroEncoder) integer(t *avroType, d datum) error {
	temporal, isTemporal := t.temporal()
	if isTemporal && d.isString() && e.logical != LogicalRaw {
		n, ok := temporal.parse(d.text())
		if !ok {
			return d.mismatch(fmt.Sprintf("a %s such as %q", t.logicalType(), temporal.example()))
		}
		e.isConverted = true
		e.long(n)
		return nil
	}
	n, ok := integerOf(d)
	if !ok || t.kind == "int" && n != int64(int32(n)) {
		return d.mismatch(t.kind)
	}
	e.long(n)
	return nil
}

// integerOf also accepts spellings such as 1.0 and 1e3.
func integerOf(d datum) (int64, bool) {
	if !d.isNumber() {
		return 0, false
	}
	if n, err := strconv.ParseInt(d.raw, 10, 64); err == nil {
		return n, true
	}
	number, ok := parseDecimal(d.raw)
	if ok {
		number, ok = number.withScale(0)
	}
	if !ok || !number.unscaled.IsInt64() {
		return 0, false
	}
	return number.unscaled.Int64(), true
}

// float rounds a fraction to the nearest value of the type. It rejects an integer that would change,
// such as a long id, and a number that would become zero or infinite.
func (e *avroEncoder) float(t *avroType, d datum) error {
	if !d.isNumber() && !d.isString() {
		return d.mismatch(t.kind)
	}
	bits := 64
	if t.kind == "float" {
		bits = 32
	}
	v, err := strconv.ParseFloat(d.text(), bits)
	isFinite := !math.IsNaN(v) && !math.IsInf(v, 0)
	if err != nil || d.isString() && isFinite && !e.isInDefault {
		return d.mismatch(t.kind)
	}
	shortest := strconv.FormatFloat(v, 'f', -1, bits)
	if isFinite && shortest != d.raw && !e.isInDefault {
		mantissa, _, _ := strings.Cut(strings.ToLower(d.raw), "e")
		isUnderflow := v == 0 && strings.ContainsAny(mantissa, "123456789")
		isChangedInteger := !strings.ContainsAny(d.raw, ".eE") && strconv.FormatFloat(v, 'f', 0, bits) != d.raw
		if isUnderflow || isChangedInteger {
			return fmt.Errorf("a %s would store %.60s as %s", t.kind, d.raw, shortest)
		}
	}
	if math.IsNaN(v) {
		v = math.Float64frombits(0x7ff8 << 48) // Java's NaN, so that equal keys have equal bytes
	}
	if e.isConverted = d.isString(); bits == 64 {
		e.out = binary.LittleEndian.AppendUint64(e.out, math.Float64bits(v))
		return nil
	}
	given, _ := strconv.ParseFloat(d.text(), 64)
	shown, _ := strconv.ParseFloat(shortest, 64)
	e.isConverted = e.isConverted || given != shown
	e.out = binary.LittleEndian.AppendUint32(e.out, math.Float32bits(float32(v)))
	return nil
}

func (e *avroEncoder) bytes(t *avroType, d datum) (err error) {
	b, ok := bytesOf(d)
	switch decimal, isDecimal := t.decimal(); {
	case e.logical == LogicalRaw:
	case isDecimal:
		if b, err = e.decimal(decimal, d, b); err != nil {
			return err
		}
		ok, e.isConverted = true, true
	case t.isBinaryUUID() && (len(b) != t.size || e.logical == LogicalText):
		if b, ok = parseUUID(d.text()); !ok {
			return d.mismatch("a UUID")
		}
		e.isConverted = true
	}
	switch {
	case !ok:
		return d.mismatch(`bytes: a string of the characters \u0000 to \u00ff`)
	case t.kind == "bytes":
		e.long(int64(len(b)))
	case len(b) != t.size:
		return d.mismatch(fmt.Sprintf("%d bytes", t.size))
	}
	e.out = append(e.out, b...)
	return nil
}

// bytesOf reads each character of a string as one byte.
func bytesOf(d datum) (b []byte, ok bool) {
	if !d.isString() {
		return nil, false
	}
	for _, r := range d.text() {
		if r > math.MaxUint8 {
			return nil, false
		}
		b = append(b, byte(r))
	}
	return b, true
}

// decimal reads d as a numeral, or else as the given bytes. The decoder escapes bytes that resemble
// a numeral, so its output is never ambiguous.
func (e *avroEncoder) decimal(t decimalType, d datum, asBytes []byte) ([]byte, error) {
	isNumeral := e.logical == LogicalText || !d.isString() || resemblesNumber(d.raw[1:len(d.raw)-1])
	areBytes := e.logical != LogicalText && t.holds(asBytes)
	switch {
	case isNumeral && areBytes:
		other, _ := decimalOf(asBytes, t.scale)
		return nil, fmt.Errorf("%.60s is %w, because in Avro's JSON encoding it is the bytes of %v; "+
			"write a number without quotes, or choose text or raw logical types", d.raw, errAmbiguous, other)
	case areBytes:
		return asBytes, nil
	case isNumeral:
		if b, ok := t.parse(d.text()); ok {
			return b, nil
		}
	}
	return nil, d.mismatch(t.String())
}
