package records

import (
	"strings"

	"barnabas/cmd/internal/cli"
)

// warnOfHeaderLists warns of a --header that looks like a list. It is no error, because values such
// as W3C baggage have that form.
func warnOfHeaderLists(p *cli.Program, headers []string) {
	for _, header := range headers {
		name, value, _ := strings.Cut(header, "=")
		if _, rest, _ := strings.Cut(value, ","); strings.Contains(rest, "=") {
			p.Logf("warning: the value of header %s includes the text after the comma; repeat --header for several headers", cli.SafeName(name))
		}
	}
}
