package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Type is the type of a config's value.
type Type uint8

// The config types.
const (
	Int      Type = iota // 32-bit integer
	Long                 // 64-bit integer
	Duration             // milliseconds, as a 64-bit integer
	Bool                 // true or false, case-insensitive
	String
	List   // comma-separated; may be empty
	Enum   // one of Values
	Ratio  // decimal from 0 to 1
	Amount // number with optional fraction and exponent; only the integer part is used

	// Values of the following types are not parsed.

	Short    // 16-bit integer
	Double   // any number
	Class    // Java class name
	Password // never shown
	Unknown  // the config name is unknown
)

// Rule defines the valid values of a config.
type Rule struct {
	Type     Type
	Min, Max int64    // inclusive range of a number
	Multiple int64    // a number must be a multiple of this, unless it is 0
	Values   []string // values of an Enum; for a List, the allowed elements, or nil for any

	ignoresCase bool // an Enum matches in any case
	skipsEmpty  bool // a List may have empty elements, which are dropped
}

const (
	intMax  = 1<<31 - 1
	longMax = 1<<63 - 1
)

func between(t Type, low, high int64) Rule { return Rule{Type: t, Min: low, Max: high} }

func blockAligned(t Type, low, high int64) Rule {
	return Rule{Type: t, Min: low, Max: high, Multiple: blockBytes}
}

func atLeast(t Type, low int64) Rule {
	if t == Int {
		return between(t, low, intMax)
	}
	return between(t, low, longMax)
}

// isNumber reports whether the rule's values are integers.
func (r Rule) isNumber() bool { return r.Type == Int || r.Type == Long || r.Type == Duration }

func oneOf(values ...string) Rule { return Rule{Type: Enum, Values: values} }

func listOf(values ...string) Rule { return Rule{Type: List, Values: values} }

// value is a parsed config value.
type value struct {
	text   string
	number int64 // 1 for a true Bool; millionths for a Ratio
	list   []string
}

// parse parses and validates a value. The error continues a sentence that starts with name=value.
func (r Rule) parse(text string) (value, error) {
	text = trim(text)
	v := value{text: text}
	var err error
	switch r.Type {
	case Int, Long, Duration:
		v.number, err = r.parseNumber(text)
	case Bool:
		v.number, err = parseBool(text)
	case Enum:
		if r.ignoresCase {
			v.text = strings.ToLower(text)
		}
		if !slices.Contains(r.Values, v.text) {
			err = fmt.Errorf("is not one of %s", strings.Join(r.Values, ", "))
		}
	case List:
		v.list, err = r.parseList(text)
	case Ratio:
		v.number, err = parseRatio(text)
	case Amount:
		v.number, err = parseAmount(text, r.Min)
	case String, Short, Double, Class, Password, Unknown:
	}
	return v, err
}

// trim removes what Java's String.trim does, which includes control characters, and Unicode spaces.
func trim(text string) string {
	return strings.TrimFunc(text, func(c rune) bool { return c <= ' ' || strings.TrimSpace(string(c)) == "" })
}

func (r Rule) parseNumber(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, fmt.Errorf("is out of range: use %d to %d", r.Min, r.Max)
	case err != nil && r.Type == Duration:
		return 0, errors.New("is not an integer number of milliseconds; use digits only")
	case err != nil:
		return 0, errors.New("is not an integer; use digits only")
	case n < r.Min && r.Max >= intMax:
		return 0, fmt.Errorf("is too small: use %d or more", r.Min)
	case n < r.Min || n > r.Max:
		return 0, fmt.Errorf("is out of range: use %d to %d", r.Min, r.Max)
	case r.Multiple > 0 && n%r.Multiple != 0:
		return 0, fmt.Errorf("is not a multiple of %d; the next lower one is %d", r.Multiple, n-n%r.Multiple)
	}
	return n, nil
}

func parseBool(text string) (int64, error) {
	switch {
	case strings.EqualFold(text, "true"):
		return 1, nil
	case strings.EqualFold(text, "false"):
		return 0, nil
	}
	return 0, errors.New("is neither true nor false")
}

func (r Rule) parseList(text string) ([]string, error) {
	if text == "" {
		return nil, nil
	}
	var words []string
	for word := range strings.SplitSeq(text, ",") {
		switch word = strings.TrimSpace(word); {
		case word == "" && r.skipsEmpty:
		case word == "":
			return nil, errors.New("has an empty list element")
		case r.Values != nil && !slices.Contains(r.Values, word):
			return nil, fmt.Errorf("contains %q, which is not one of %s", word, strings.Join(r.Values, ", "))
		default:
			words = append(words, word)
		}
	}
	return words, nil
}
