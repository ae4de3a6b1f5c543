package mutant

import (
	"regexp"
	"strings"
	"testing"
)

func TestMutantTableIsComplete(t *testing.T) {
	name := regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)
	names, ids := map[string]bool{}, map[ID]bool{None: true}
	for _, e := range All() {
		if !name.MatchString(e.Name) || names[e.Name] || ids[e.ID] || e.Origin == "" || e.Claim == "" || e.Invariant == "" || !strings.HasPrefix(e.Package+"/", "core/") {
			t.Errorf("bad entry %+v", e)
		}
		names[e.Name], ids[e.ID] = true, true
		if found, ok := Find(e.Name); !ok || found != e {
			t.Errorf("%s is not found", e.Name)
		}
	}
	for _, unknown := range []string{"no-such-mutant", ""} {
		if _, ok := Find(unknown); ok {
			t.Errorf("Find(%q) returned a mutant", unknown)
		}
	}
}

func TestMutantsAreOffUnlessSwitchedOn(t *testing.T) {
	defer Switch(None)
	for id := range ID(len(declared) + 1) {
		if On(id) {
			t.Errorf("mutant %d is on from the start", id)
		}
	}
	for _, e := range All() {
		Switch(e.ID)
		for _, other := range All() {
			if want := Available && other.ID == e.ID; On(other.ID) != want {
				t.Errorf("%s is switched on, and %s is on: %v", e.Name, other.Name, !want)
			}
		}
	}
	Switch(None)
	if On(None) {
		t.Error("On(None) is true")
	}
}
