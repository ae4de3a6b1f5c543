package cli

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// ParseInt parses a decimal integer from low to high. Leading zeros have no meaning.
func ParseInt(text string, low, high int64) (int64, error) {
	n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
	switch {
	case errors.Is(err, strconv.ErrSyntax):
		return 0, errNotInteger
	case err != nil || n < low || n > high:
		return 0, fmt.Errorf("want a number from %d to %d", low, high)
	}
	return n, nil
}

var errNotInteger = errors.New("want a whole number in decimal digits")

// ParseID parses a node ID or a partition number.
func ParseID(text string) (int32, error) {
	n, err := ParseInt(text, 0, math.MaxInt32)
	return int32(n), err
}

// ParseFloat parses a finite decimal number, such as 2.5 or 1e6.
func ParseFloat(text string) (float64, error) {
	text = strings.TrimSpace(text)
	value, err := strconv.ParseFloat(text, 64)
	if err != nil || !isDecimal(text) {
		return 0, errors.New("want a decimal number, such as 2.5")
	}
	return value, nil
}

// The exponent is bounded, because parseBytes computes with exact numbers.
var decimalPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d{1,3})?$`)
})

func isDecimal(text string) bool { return decimalPattern().MatchString(text) }
