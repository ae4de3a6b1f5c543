package format

import (
	"fmt"
	"strconv"
	"strings"
)

// floatBits has the size of each floating-point type, by its name in Avro and Protobuf.
var floatBits = map[string]int{"float": 32, "double": 64}

// checkFloat lets a fraction be rounded to the nearest value of a type. It rejects an integer that
// would change, such as a long id, and a number that would become zero or infinite.
func checkFloat(kind string, d datum) error {
	text, bits := d.text(), floatBits[kind]
	v, err := strconv.ParseFloat(text, bits)
	if err != nil {
		return d.mismatch(kind)
	}
	mantissa, _, hasExponent := strings.Cut(strings.ToLower(text), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	isUnderflow := v == 0 && strings.ContainsAny(mantissa, "123456789")
	isInteger := !hasExponent && strings.Trim(fraction, "0") == ""
	if !isUnderflow && !isInteger {
		return nil
	}
	shortest := strconv.FormatFloat(v, 'f', -1, bits)
	if isUnderflow || whole != shortest && whole != strconv.FormatFloat(v, 'f', 0, bits) {
		return fmt.Errorf("a %s would store %.60s as %s", kind, text, shortest)
	}
	return nil
}
