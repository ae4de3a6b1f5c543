package main

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// Each failure that docs/internals/DESIGN.md shows is one that CI requires: the part "plans" runs the mutants
// that plans name, and the tests of fuzz/explore find the counterexamples. The rules and guarantees
// that the page cites must exist.
func TestDocsDesignCitesWhatIsChecked(t *testing.T) {
	docs := readDocs(t)
	for _, c := range []struct{ citation, definition, source string }{
		{"`just mutant ([a-z][^`]*)`", "# Detects %s\n", readAll(t, "sim/testdata/cases/*.plan")},
		{"`just counterexample ([a-z][^`]*)`", "\t{%q, ", readAll(t, "fuzz/explore/*_test.go")},
		{`\b([SJR]\d+)\b`, "\n**%s.**", docs["docs/internals/RULES.md"]},
		{`\b(C\d+)\b`, "\n| %s |", docs["docs/CLAIMS.md"]},
	} {
		citations := regexp.MustCompile(c.citation).FindAllStringSubmatch(docs["docs/internals/DESIGN.md"], -1)
		if len(citations) == 0 {
			t.Errorf("docs/internals/DESIGN.md has no match for %s", c.citation)
		}
		for _, m := range citations {
			if want := fmt.Sprintf(c.definition, m[1]); !strings.Contains(c.source, want) {
				t.Errorf("docs/internals/DESIGN.md cites %s, but no file has %q", m[0], want)
			}
		}
	}
}
