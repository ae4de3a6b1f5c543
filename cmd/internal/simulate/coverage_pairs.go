package simulate

import (
	"fmt"
	"strings"

	"barnabas/sim"
)

// pairCoverage counts the seeds in which each feature was active during each kind of fault.
type pairCoverage map[sim.Overlap]uint64

// jsonPair is one feature and fault pair in a campaign's summary. Uncovered pairs are included with 0.
type jsonPair struct {
	Feature string `json:"feature"`
	Fault   string `json:"fault"`
	Seeds   uint64 `json:"seeds"`
}

func (all pairCoverage) json() (rows []jsonPair) {
	for _, feature := range sim.Features() {
		for _, fault := range sim.OverlapFaults() {
			rows = append(rows, jsonPair{feature.Name, fault.Name, all[sim.Overlap{Feature: feature.Name, Fault: fault.Name}]})
		}
	}
	return rows
}

// table returns a matrix with a row per feature and a column per fault.
func (all pairCoverage) table() string {
	var b strings.Builder
	faults, width := sim.OverlapFaults(), 0
	for _, feature := range sim.Features() {
		width = max(width, len(feature.Name))
	}
	fmt.Fprintf(&b, "seeds in which a feature was active on a broker during a fault on that broker:\n%-*s", width, "")
	for _, fault := range faults {
		fmt.Fprintf(&b, "  %s", fault.Name)
	}
	b.WriteString("\n")
	for _, feature := range sim.Features() {
		fmt.Fprintf(&b, "%-*s", width, feature.Name)
		for _, fault := range faults {
			fmt.Fprintf(&b, "  %*d", len(fault.Name), all[sim.Overlap{Feature: feature.Name, Fault: fault.Name}])
		}
		b.WriteString("\n")
	}
	for _, known := range [][]sim.Named{sim.Features(), faults} {
		b.WriteString("\n")
		for _, one := range known {
			fmt.Fprintf(&b, "  %-*s  %s\n", width, one.Name, one.Doc)
		}
	}
	return b.String()
}
