package e2e

import (
	"slices"
	"strings"
	"testing"
)

// What was written against a release keeps working: its commands have their flags, and its settings and metrics are there. The pages
// about these are written from the tables that the broker uses, which other tests check.
func TestWhatWasReleasedIsThere(t *testing.T) {
	names := make(map[string][]string) // by command or page
	for line := range strings.Lines(read("testdata/released.txt")) {
		if words := strings.Fields(line); words[0] != "#" {
			last := len(words) - 1
			of := strings.Join(words[:last], " ")
			names[of] = append(names[of], words[last])
		}
	}
	if len(names) < 20 {
		t.Fatalf("only %d commands and pages are named", len(names))
	}
	for of, wanted := range names {
		var text string
		if of == "SETTINGS" || of == "METRICS" {
			text = read("../../../docs/" + of + ".md")
		} else {
			help := execute(t, append(strings.Fields(of), "--help")...)
			help.code(t)
			text = read(help.out)
		}
		there := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\n|`,", r) })
		for _, name := range wanted {
			if !slices.Contains(there, name) {
				t.Errorf("%s has no %s any more", of, name)
			}
		}
	}
}
