package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// configTimeUnits are how names of settings end that are times, and what their numbers count.
var configTimeUnits = []struct {
	suffix string
	unit   time.Duration
}{{".ms", time.Millisecond}, {".seconds", time.Second}, {".minutes", time.Minute}, {".hours", time.Hour}}

// NormalizeConfigValue returns the value as Kafka has it: a time written as 7d becomes the number that the setting counts in. What is no such time
// stays as it is, for the one who checks settings.
func NormalizeConfigValue(name, value string) string {
	d, err := ParseDuration(strings.TrimSpace(value))
	for _, u := range configTimeUnits {
		if err == nil && d > 0 && strings.HasSuffix(name, u.suffix) && d%u.unit == 0 {
			return strconv.FormatInt(int64(d/u.unit), 10)
		}
	}
	return value
}

// RedactAfterName returns the beginning of a word that may be a setting's name. Behind it may stand a password, which no message should show.
func RedactAfterName(word string) string {
	for i, r := range word {
		if !strings.ContainsRune(".-_", r) && !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			return word[:i] + "…"
		}
	}
	return word
}

// EscapeProperty writes a value as files of properties have it.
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
