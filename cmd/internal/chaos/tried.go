package chaos

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"barnabas/sim/clustertest"
)

// countWindows counts the faults of instances by their action and their window, as in
// "Kill after OffsetCommit".
func countWindows(faults []clustertest.Fault) map[string]int {
	counts := make(map[string]int)
	for _, f := range faults {
		if hasWindow(f) {
			counts[f.Action+" "+describeWindow(f)]++
		} else if faultKind(f) == "instances" {
			counts[f.Action]++
		}
	}
	return counts
}

func describeWindow(f fault) string {
	if f.Before != "" {
		return "before " + f.Before
	}
	return "after " + f.After
}

// describeTried returns a line for each selected kind of fault, with those that took effect.
func (r *seedRun) describeTried() string {
	byKind := map[string]map[string]int{"instances": r.windows}
	for name, count := range r.injected {
		kind := "brokers"
		switch {
		case strings.HasPrefix(name, "Instance."):
			continue
		case name == abortedInput:
			kind = "aborts"
		case name == redeliveredInput:
			kind = "redeliveries"
		case strings.Contains(name, "="):
			kind = faultKind(fault{Action: name})
			name, _, _ = strings.Cut(name, " ")
		}
		if byKind[kind] == nil {
			byKind[kind] = make(map[string]int)
		}
		byKind[kind][name] += count
	}
	var lines, untried []string
	for _, kind := range faultNames {
		if sum(byKind[kind]) == 0 {
			if t := (target{name: kind, isKind: true}); !t.isCovered(r.allStruck) {
				untried = append(untried, kind)
			}
			continue
		}
		var items []string
		for _, name := range slices.Sorted(maps.Keys(byKind[kind])) {
			items = append(items, fmt.Sprintf("%s (%d)", name, byKind[kind][name]))
		}
		lines = append(lines, kind+": "+strings.Join(items, ", "))
	}
	if len(untried) > 0 {
		lines = append(lines, "not tried: "+strings.Join(untried, ", "))
	}
	return indent(strings.Join(lines, "\n")) + "\n"
}
