package main

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestIntendedDifferencesAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../docs/PROTOCOL.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, found := strings.Cut(string(page), "| Case | Kafka | Barnabas | Reason |\n|---|---|---|---|\n")
	if !found {
		t.Fatal("docs/PROTOCOL.md has no table of differences")
	}
	var documented, excused []string
	for line := range strings.Lines(table) {
		if !strings.HasPrefix(line, "|") {
			break
		}
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		if len(cells) != 4 {
			t.Errorf("row %q: got %d cells, want 4", line, len(cells))
		}
		documented = append(documented, cells[0])
	}
	for _, row := range intendedDifferences {
		excused = append(excused, row.name)
	}
	slices.Sort(documented)
	slices.Sort(excused)
	excused = slices.Compact(excused) // a row can have several matchers
	if !slices.Equal(documented, excused) {
		t.Errorf("docs/PROTOCOL.md lists %q, but the program excuses %q", documented, excused)
	}
}
