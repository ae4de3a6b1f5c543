package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// configTimeUnits maps the suffix of a duration config's name to its unit.
var configTimeUnits = []struct {
	suffix string
	unit   time.Duration
}{{".ms", time.Millisecond}, {".seconds", time.Second}, {".minutes", time.Minute}, {".hours", time.Hour}}

// NormalizeConfigValue converts a duration such as 7d, or a size such as 1GiB, to a number in the
// config's unit, as Kafka expects. Any other value is returned unchanged for the config parser to
// validate.
func NormalizeConfigValue(name, value string) string {
	hasUnit := strings.HasSuffix(strings.TrimSpace(value), "B")
	if size, err := ParseSize(value); err == nil && hasUnit && strings.HasSuffix(name, ".bytes") {
		return strconv.FormatInt(size, 10)
	}
	d, err := ParseDuration(value)
	for _, u := range configTimeUnits {
		if err == nil && d > 0 && strings.HasSuffix(name, u.suffix) && d%u.unit == 0 {
			return strconv.FormatInt(int64(d/u.unit), 10)
		}
	}
	return value
}

// RedactAfterName returns the prefix of word that could be a config name. The rest may be a
// password and must not appear in a message.
func RedactAfterName(word string) string {
	for i, r := range word {
		if !strings.ContainsRune(".-_", r) && !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return word[:i] + "…"
		}
	}
	return word
}

// EscapeProperty escapes a value for a Java properties file.
func EscapeProperty(text string) string {
	var b strings.Builder
	for i, r := range text {
		switch {
		case r == '\\':
			b.WriteString(`\\`)
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\r':
			b.WriteString(`\r`)
		case r == '\t':
			b.WriteString(`\t`)
		case r == ' ' && i == 0:
			b.WriteString(`\ `)
		case r > unicode.MaxASCII && r <= 0xffff:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}
