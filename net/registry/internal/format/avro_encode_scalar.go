package format

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"unicode"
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

func (e *avroEncoder) float(t *avroType, d datum) error {
	if !d.isNumber() && !d.isString() {
		return d.mismatch(t.kind)
	}
	bits := floatBits[t.kind]
	v, err := strconv.ParseFloat(d.text(), bits)
	isFinite := !math.IsNaN(v) && !math.IsInf(v, 0)
	if err != nil || d.isString() && isFinite && !e.isInDefault {
		return d.mismatch(t.kind)
	}
	shortest := strconv.FormatFloat(v, 'f', -1, bits)
	if isFinite && shortest != d.raw && !e.isInDefault {
		if err := checkFloat(t.kind, d); err != nil {
			return err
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
	case t.isBinaryValue() && !spelledAsBytes.MatchString(d.raw):
		return d.mismatch("a " + t.logicalType() + rawAdvice)
	case len(b) != len(d.text()): // as bytes, text beyond ASCII becomes Latin-1
		e.isConverted = !spelledAsBytes.MatchString(d.raw)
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

const rawAdvice = "; if the string holds its bytes, as in Avro's JSON encoding, pass --logical-types raw"

// decimal accepts a numeral, or the given bytes if d is spelled as bytes.
func (e *avroEncoder) decimal(t decimalType, d datum, asBytes []byte) ([]byte, error) {
	mayBeBytes := e.logical != LogicalText && d.isString()
	fitsAsBytes := mayBeBytes && t.holds(asBytes)
	isSpelledAsBytes := mayBeBytes && spelledAsBytes.MatchString(d.raw)
	switch asNumeral, fitsAsNumeral := t.parse(d.text()); {
	case isSpelledAsBytes && fitsAsBytes:
		if e.warning == "" && isMostlyPrintable(asBytes) {
			stored, _ := decimalOf(asBytes, t.scale)
			e.warning = fmt.Sprintf("%+.60q looks like text, but was read as the bytes of the decimal %v; "+
				"--logical-types text rejects such values, and raw accepts them silently", d.text(), stored)
		}
		return asBytes, nil
	case fitsAsNumeral && fitsAsBytes:
		other, _ := decimalOf(asBytes, t.scale)
		return nil, fmt.Errorf("%.60s is %w, because in Avro's JSON encoding it is the bytes of %v; "+
			"write a number without quotes, or pass --logical-types raw or text", d.raw, errAmbiguous, other)
	case isSpelledAsBytes, fitsAsBytes:
		return nil, d.mismatch(t.String() + rawAdvice)
	case fitsAsNumeral:
		return asNumeral, nil
	}
	return nil, d.mismatch(t.String())
}

// isMostlyPrintable reads the bytes as Latin-1.
func isMostlyPrintable(b []byte) bool {
	printable := 0
	for _, c := range b {
		if unicode.IsGraphic(rune(c)) {
			printable++
		}
	}
	return 2*printable > len(b)
}
