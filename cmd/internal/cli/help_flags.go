package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/pflag"
)

// HelpWidth is the maximum length of a line of help, in characters.
const HelpWidth = 100

// maxHangingIndent bounds the indentation of continuation lines, so that text has room after it.
const maxHangingIndent = 50

// wrapUnit matches text that stays on one line: a word, with a preceding "(default:" or "(env".
var wrapUnit = regexp.MustCompile(`(?:\((?:default:|env) )?\S+`)

// flagsHelp lists the visible flags with their descriptions and defaults. Unlike pflag's own
// listing, it omits Go type names and the zero and sentinel values that mean "not set".
func flagsHelp(flags *pflag.FlagSet) string {
	var synopses, descriptions []string
	width := 0
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Hidden {
			return
		}
		synopsis, description := describeFlag(f)
		synopses, descriptions = append(synopses, synopsis), append(descriptions, description)
		width = max(width, len(synopsis))
	})
	var b strings.Builder
	for i := range synopses {
		b.WriteString(wrapAfter(fmt.Sprintf("  %-*s  ", width, synopses[i]), descriptions[i]))
	}
	return b.String()
}

// describeFlag returns the two columns of a flag's help. A word in back quotes in the flag's usage
// becomes the placeholder for its value.
func describeFlag(f *pflag.Flag) (synopsis, description string) {
	synopsis = "    --" + f.Name
	if f.Shorthand != "" {
		synopsis = "-" + f.Shorthand + ", --" + f.Name
	}
	placeholder, description := pflag.UnquoteUsage(f)
	switch {
	case strings.Contains(f.Usage, "`"):
	case strings.Contains(placeholder, "int"), strings.Contains(placeholder, "float"):
		placeholder = "N"
	case strings.HasPrefix(placeholder, "string"):
		placeholder = "VALUE"
	}
	if !strings.Contains(placeholder, "=") {
		placeholder = strings.ToUpper(placeholder)
	}
	switch {
	case placeholder == "":
	case f.NoOptDefVal != "":
		synopsis += "[=" + placeholder + "]"
	default:
		synopsis += " " + placeholder
	}
	switch value := strings.Trim(f.DefValue, "[]"); value {
	case "", "0", "0s", "-1", "false":
	default:
		description += " (default: " + value + ")"
	}
	return synopsis, description
}

// wrapLongLines wraps the lines that exceed HelpWidth. A line with columns, which are separated by
// two or more spaces, continues under its last column. The overflow of prose begins the next line
// of its paragraph.
func wrapLongLines(text string) string {
	var b strings.Builder
	lines := slices.Collect(strings.Lines(text))
	for i, line := range lines {
		if utf8.RuneCountInString(strings.TrimSuffix(line, "\n")) <= HelpWidth {
			b.WriteString(line)
			continue
		}
		indent := 0
		if gap := strings.LastIndex(line[:maxHangingIndent], "  "); gap >= 0 {
			indent = gap + len("  ")
		}
		wrapped := wrapAfter(line[:indent], line[indent:])
		if i+1 < len(lines) && isProse(line) && isProse(lines[i+1]) {
			overflow := strings.LastIndex(strings.TrimSuffix(wrapped, "\n"), "\n") + 1
			lines[i+1] = strings.TrimSuffix(wrapped[overflow:], "\n") + " " + lines[i+1]
			wrapped = wrapped[:overflow]
		}
		b.WriteString(wrapped)
	}
	return b.String()
}

// isProse reports whether a line has text, and neither an indent nor columns.
func isProse(line string) bool {
	return line != "\n" && !strings.Contains(line, "  ")
}

// wrapAfter returns prefix followed by text, wrapped at HelpWidth and aligned after the prefix. A
// word that is too long for a line is not split.
func wrapAfter(prefix, text string) string {
	indent := utf8.RuneCountInString(prefix)
	var b strings.Builder
	b.WriteString(prefix)
	column := indent
	for i, word := range wrapUnit.FindAllString(text, -1) {
		length := utf8.RuneCountInString(word)
		switch {
		case i == 0:
		case column+1+length > HelpWidth:
			b.WriteString("\n" + strings.Repeat(" ", indent))
			column = indent
		default:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(word)
		column += length
	}
	return b.String() + "\n"
}
