package sim

import (
	"strings"
	"testing"
)

// FaultKinds describes exactly the faults that have a coverage probe, each once.
func TestEveryFaultIsExplained(t *testing.T) {
	explained := map[string]bool{}
	for _, k := range FaultKinds() {
		if explained[k.Kind] || k.Doc == "" {
			t.Errorf("%s is listed twice, or has no description", k.Kind)
		}
		explained[k.Kind] = true
	}
	for _, probe := range Probes() {
		if kind, isFault := strings.CutPrefix(probe, "fault-"); isFault {
			if !explained[kind] {
				t.Errorf("sim/fault_kinds.go does not describe %s", kind)
			}
			delete(explained, kind)
		}
	}
	for kind := range explained {
		t.Errorf("%s is described, but has no probe in sim/coverage_probes.go", kind)
	}
}
