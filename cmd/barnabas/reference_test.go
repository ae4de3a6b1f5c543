package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"barnabas/sim"
)

var updateReferences = flag.Bool("references.update", false, "write the generated references anew")

// TestReferencesAreFresh checks that the generated docs match the tables they are generated from.
func TestReferencesAreFresh(t *testing.T) {
	for file, want := range map[string]string{
		"../../docs/SETTINGS.md": settingsReference(), "../../docs/METRICS.md": metricsReference(),
		"../../docs/PROTOCOL.md": protocolReference(), "../../docs/INVARIANTS.md": invariantsReference(),
		"../../docs/EVENTS.md": eventsReference(), "../../docs/COMMANDS.md": commandsReference(),
	} {
		if *updateReferences {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		got, err := os.ReadFile(file)
		if err != nil || string(got) != want {
			t.Errorf("%s is stale (%v): run go generate ./cmd/barnabas", file, err)
		}
	}
}

// invariantsReference generates docs/INVARIANTS.md.
func invariantsReference() string {
	text := generatedHeader + `# Invariants

The simulator checks these invariants, and [CLAIMS](CLAIMS.md#guarantees) says which guarantee each one supports. Reports show
the first name. JSON, signatures, plans and the findings of ` + "`barnabas check`" + ` have the second, if there is one. Flags accept both.
[SIMULATOR](SIMULATOR.md#verdicts-and-excuses) explains the classes.

| Invariant | In JSON | Class | Checked in | What must hold |
|---|---|---|---|---|
`
	all := sim.Invariants()
	slices.SortFunc(all, func(a, b sim.InvariantInfo) int {
		return strings.Compare(strings.ToLower(a.PreferredName)+a.Name, strings.ToLower(b.PreferredName)+b.Name)
	})
	for _, v := range all {
		if v.Name == v.PreferredName {
			v.Name = ""
		}
		text += fmt.Sprintf("| %s | %s | %s | `%s` | %s |\n", v.PreferredName, v.Name, v.Class, v.Package, v.Guarantee)
	}
	return text
}
