//go:build e2e

package e2e

import (
	"slices"
	"strings"
	"testing"
)

// Scripts written against a release keep working: its commands, flags, configs and metrics still
// exist. Configs and metrics are looked up in the docs, which other tests check against the
// broker's tables.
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
			text, _, _ = runCLI(t, append(strings.Fields(of), "--help")...)
		}
		there := strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" \t\n|`,", r) })
		for _, name := range wanted {
			if !slices.Contains(there, name) && !acceptsFlag(t, of, name) {
				t.Errorf("%s no longer has %s", of, name)
			}
		}
	}
}

// acceptsFlag reports whether a command parses a flag that its help does not list, such as the
// former name of a renamed flag. --help keeps the command from running.
func acceptsFlag(t *testing.T, command, flag string) bool {
	t.Helper()
	if !strings.HasPrefix(flag, "--") {
		return false
	}
	return startCLI(t, append(strings.Fields(command), flag+"=1", "--help")...).waitExit(t) == exitOK
}
