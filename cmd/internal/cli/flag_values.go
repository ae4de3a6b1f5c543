package cli

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
)

// UseOwnParsers makes the numeric, duration and list flags accept what this package's parsers
// accept, instead of Go's literals, in which 010 is 8. An integer flag whose name ends in "-bytes"
// also takes a size with a unit. Program.Run calls it for the flags of every command.
func UseOwnParsers(flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		kind := strings.TrimSuffix(f.Value.Type(), "Slice")
		normalize := normalizerOf(kind, f.Name)
		list, isList := f.Value.(pflag.SliceValue)
		switch {
		case normalize == nil:
		case isList:
			f.Value = listValue{f.Value, list, normalize}
		case kind != "string":
			f.Value = scalarValue{f.Value, normalize}
		}
	})
}

// normalizer parses a value, and returns text that pflag reads as the same value.
type normalizer func(text string) (string, error)

// normalizerOf returns the normalizer for one of pflag's type names, or nil.
func normalizerOf(kind, flagName string) normalizer {
	switch {
	case kind == "string": // an entry of a list, which pflag reads as CSV
		return func(text string) (string, error) { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`, nil }
	case kind == "duration":
		return func(text string) (string, error) {
			d, err := ParseDuration(text)
			return d.String(), err
		}
	case strings.HasPrefix(kind, "float"):
		return func(text string) (string, error) {
			value, err := ParseFloat(text)
			return strconv.FormatFloat(value, 'g', -1, 64), err
		}
	case strings.HasPrefix(kind, "uint"):
		return func(text string) (string, error) { return normalizeUnsigned(text, bitsOf(kind)) }
	case strings.HasPrefix(kind, "int"):
		return func(text string) (string, error) {
			return normalizeSigned(text, bitsOf(kind), strings.HasSuffix(flagName, "-bytes"))
		}
	}
	return nil
}

// bitsOf returns the width of an integer type such as int32.
func bitsOf(kind string) int {
	if bits, err := strconv.Atoi(strings.TrimLeft(kind, "uint")); err == nil {
		return bits
	}
	return strconv.IntSize
}

func normalizeSigned(text string, bits int, isSize bool) (string, error) {
	high := int64(math.MaxInt64) >> (64 - bits)
	n, err := ParseInt(text, -high-1, high)
	if isSize && errors.Is(err, errNotInteger) {
		if n, err = ParseSize(text); n > high {
			err = fmt.Errorf("want at most %d bytes", high)
		}
	}
	return strconv.FormatInt(n, 10), err
}

func normalizeUnsigned(text string, bits int) (string, error) {
	n, err := strconv.ParseUint(strings.TrimSpace(text), 10, bits)
	if err != nil {
		return "", fmt.Errorf("%w, from 0 to %d", errNotInteger, uint64(math.MaxUint64)>>(64-bits))
	}
	return strconv.FormatUint(n, 10), nil
}

// scalarValue is a pflag.Value that normalizes its text.
type scalarValue struct {
	pflag.Value
	normalize normalizer
}

func (v scalarValue) Set(text string) error {
	text, err := v.normalize(text)
	if err != nil {
		return err
	}
	return v.Value.Set(text)
}

// listValue is a pflag.SliceValue that splits its text with ParseList, and normalizes each entry.
type listValue struct {
	pflag.Value
	pflag.SliceValue
	normalize normalizer
}

func (v listValue) Set(text string) error {
	entries, err := ParseList(text)
	if err != nil {
		return err
	}
	for i := range entries {
		if entries[i], err = v.normalize(entries[i]); err != nil {
			return err
		}
	}
	return v.Value.Set(strings.Join(entries, ","))
}

const allowsEmptyAnnotation = "allows-empty"

// AllowEmpty declares that an empty value of these string flags has a meaning of its own.
func AllowEmpty(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		_ = flags.SetAnnotation(name, allowsEmptyAnnotation, []string{})
	}
}

// checkNoneIsEmpty rejects a string flag that was given an empty value. That usually comes from an
// unset variable, and would select the flag's default, such as another cluster or all users.
func checkNoneIsEmpty(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		_, allowsEmpty := f.Annotations[allowsEmptyAnnotation]
		isEmpty := f.Value.Type() == "string" && f.Value.String() == ""
		if isEmpty && !allowsEmpty && err == nil {
			err = Usagef("--%s is empty; give it a value, or omit it", f.Name)
		}
	})
	return err
}
