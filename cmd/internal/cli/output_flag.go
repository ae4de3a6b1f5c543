package cli

import (
	"errors"
	"strings"

	"github.com/spf13/pflag"
)

// OutputFormat is the value of --output, for a command without cluster flags.
type OutputFormat string

// OutputFlag declares --output.
func OutputFlag(flags *pflag.FlagSet) *OutputFormat {
	format := OutputFormat("table")
	flags.Var(&format, "output", "output `format`: table or json")
	return &format
}

func (f *OutputFormat) String() string { return string(*f) }

// Type implements pflag.Value.
func (f *OutputFormat) Type() string { return "string" }

// Set implements pflag.Value.
func (f *OutputFormat) Set(word string) error {
	if word != "table" && word != "json" {
		return errors.New("want table or json")
	}
	*f = OutputFormat(word)
	return nil
}

// JSON reports whether --output json is set.
func (f *OutputFormat) JSON() bool { return *f == "json" }

// Choose returns text, or with --output json the view.
func (f *OutputFormat) Choose(text string, view any) string {
	if f.JSON() {
		return JSONLines(view)
	}
	return text
}

// JSONLines returns one line of JSON for each row.
func JSONLines[T any](rows ...T) string {
	var b strings.Builder
	for _, row := range rows {
		WriteJSON(&b, row)
	}
	return b.String()
}
