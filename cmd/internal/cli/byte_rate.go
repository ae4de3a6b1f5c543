package cli

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// byteUnits lists the accepted units, largest first.
var byteUnits = []struct {
	name  string
	bytes float64
}{{"GiB", 1 << 30}, {"GB", 1e9}, {"MiB", 1 << 20}, {"MB", 1e6}, {"KiB", 1 << 10}, {"kB", 1e3}, {"B", 1}}

// ParseByteRate parses a rate with an optional unit.
func ParseByteRate(text string) (float64, error) {
	number := strings.TrimSpace(strings.TrimSuffix(text, "/s"))
	factor := 1.0
	for _, unit := range byteUnits {
		if n := len(number) - len(unit.name); n > 0 && strings.EqualFold(number[n:], unit.name) {
			number, factor = strings.TrimSpace(number[:n]), unit.bytes
			break
		}
	}
	value, err := strconv.ParseFloat(number, 64)
	if value *= factor; err != nil || value != math.Trunc(value) || value < 1 || value > math.MaxInt64 {
		return 0, errors.New("want bytes per second, such as 10MB/s, 512KiB/s or 1000000")
	}
	return value, nil
}

// FormatByteRate uses the largest unit that gives a whole number.
func FormatByteRate(value float64) string {
	for _, unit := range byteUnits {
		if n := value / unit.bytes; n >= 1 && n == math.Trunc(n) {
			return fmt.Sprintf("%.0f %s/s", n, unit.name)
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
