package e2e

import (
	"slices"
	"strings"
	"testing"
)

// What was written against a release keeps working: its commands have their flags, and its settings and metrics are there. The pages
// about these are written from the tables that the broker uses, which other tests check.
func TestWhatWasReleasedIsThere(t *testing.T) {
	t.Parallel()
	names := make(map[string][]string) // by command or page
	for line := range strings.Lines(readFile("testdata/released.txt")) {
		if fields := strings.Fields(line); fields[0] != "#" {
			last := len(fields) - 1
			of := strings.Join(fields[:last], " ")
			names[of] = append(names[of], fields[last])
		}
	}
	if len(names) < 20 {
		t.Fatalf("only %d commands and pages are named", len(names))
	}
	for of, wanted := range names {
		var text string
		if of == "SETTINGS" || of == "METRICS" {
			text = readFile("../../../docs/" + of + ".md")
		} else {
			help := startCLI(t, append(strings.Fields(of), "--help")...)
			help.waitExit(t)
			text = readFile(help.stdoutPath)
		}
		there := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\n|`,", r) })
		for _, name := range wanted {
			if !slices.Contains(there, name) {
				t.Errorf("%s has no %s any more", of, name)
			}
		}
	}
}
