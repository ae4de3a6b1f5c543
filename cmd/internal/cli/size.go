package cli

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"strings"
	"unicode"
)

// byteUnits lists the units of sizes and rates, largest first.
var byteUnits = []struct {
	prefix string
	bytes  int64
}{
	{"Ti", 1 << 40},
	{"T", 1e12},
	{"Gi", 1 << 30},
	{"G", 1e9},
	{"Mi", 1 << 20},
	{"M", 1e6},
	{"Ki", 1 << 10},
	{"k", 1e3},
	{"", 1},
}

// ParseSize parses a number of bytes with an optional unit, such as 1000, 1.5MB or 512 KiB.
func ParseSize(text string) (int64, error) {
	return parseBytes(text, "", errors.New("want bytes, such as 10MB, 512KiB or 1000000"))
}

// ParseByteRate parses a positive size with an optional "/s", and returns bytes per second.
func ParseByteRate(text string) (float64, error) {
	invalid := errors.New("want bytes per second, such as 10MB/s, 512KiB/s or 1000000")
	bytes, err := parseBytes(strings.TrimSuffix(strings.TrimSpace(text), "/s"), "/s", invalid)
	if err == nil && bytes == 0 {
		err = invalid
	}
	return float64(bytes), err
}

// parseBytes parses a size. A fraction needs a prefix such as M, and is rounded down to whole
// bytes. suffix follows the units in a message.
func parseBytes(text, suffix string, invalid error) (int64, error) {
	text = strings.TrimSpace(text)
	number := strings.TrimRightFunc(text, unicode.IsLetter)
	unit := text[len(number):]
	number = strings.TrimSpace(number)
	if !isDecimal(number) || number[0] == '-' {
		return 0, invalid
	}
	hasPoint := strings.Contains(number, ".") && !strings.ContainsAny(number, "eE")
	for _, u := range byteUnits {
		if len(unit) < len(u.prefix) || !strings.EqualFold(unit[:len(u.prefix)], u.prefix) {
			continue
		}
		factor := big.NewRat(u.bytes, 1)
		switch base := unit[len(u.prefix):]; {
		case unit == "", base == "B", base == "byte", base == "bytes":
		case base == "bit":
			factor = big.NewRat(u.bytes, 8)
		case base == "b", base == "bps":
			return 0, fmt.Errorf("%s can mean bytes or bits; write %s%sB%s or %[2]s%[3]sbit%[4]s", unit, number, u.prefix, suffix)
		default:
			continue
		}
		exact, _ := new(big.Rat).SetString(number) // number is decimal
		exact.Mul(exact, factor)
		whole := new(big.Int).Quo(exact.Num(), exact.Denom())
		isFractionOfByte := !exact.IsInt() && (u.prefix == "" || whole.Sign() == 0)
		mayGroupThousands := hasPoint && u.prefix == "" // as in 500.000
		if isFractionOfByte || mayGroupThousands || !whole.IsInt64() {
			return 0, invalid
		}
		return whole.Int64(), nil
	}
	return 0, invalid
}

// FormatByteRate uses the largest unit that gives a whole number.
func FormatByteRate(value float64) string {
	for _, unit := range byteUnits {
		if n := value / float64(unit.bytes); n >= 1 && math.Mod(value, float64(unit.bytes)) == 0 {
			return fmt.Sprintf("%.0f %sB/s", n, unit.prefix)
		}
	}
	return fmt.Sprintf("%g B/s", value)
}

// FormatBytes formats a size with a binary unit.
func FormatBytes(n int64) string {
	for _, unit := range []struct {
		name  string
		bytes int64
	}{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}} {
		if n >= unit.bytes {
			return fmt.Sprintf("%.1f %s", float64(n)/float64(unit.bytes), unit.name)
		}
	}
	return Pluralize(int(n), "byte")
}
