package cli

import (
	"strings"
	"testing"
)

func TestWrapLongLines(t *testing.T) {
	full := strings.Repeat("x", HelpWidth)
	for _, tc := range []struct{ name, text, want string }{
		{"short lines", "one\ntwo\n", "one\ntwo\n"},
		{"overflow joins the next line", full + " one\ntwo\n", full + "\none two\n"},
		{"the next line overflows too", full + " one\n" + full[4:] + " two\nend\n", full + "\none " + full[4:] + "\ntwo end\n"},
		{"end of a paragraph", full + " one\n\ntwo\n", full + "\none\n\ntwo\n"},
		{"end of the text", full + " one\n", full + "\none\n"},
		{"before a list", full + " one\n  item\n", full + "\none\n  item\n"},
		{"columns", "a  " + full[3:] + " one\ntwo\n", "a  " + full[3:] + "\n   one\ntwo\n"},
	} {
		if got := wrapLongLines(tc.text); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}
