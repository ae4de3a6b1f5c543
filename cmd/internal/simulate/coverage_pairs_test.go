package simulate

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"barnabas/sim"
)

// TestPairsCountSeeds covers one pair in two of three seeds.
func TestPairsCountSeeds(t *testing.T) {
	meeting := sim.Overlap{Feature: "full-journal", Fault: "kill"}
	run := func(words string) *testProgram {
		p := newTestProgram()
		p.RunSeed = func(o sim.Options) (r sim.Result) {
			if r.Seed = o.Seed; o.Seed != 2 {
				r.Overlaps = []sim.Overlap{meeting}
			}
			return r
		}
		if code := p.Run(strings.Fields("sim run --seeds 3 " + words)); code != 0 {
			t.Errorf("%s: exit %d: %s", words, code, p.Err.String())
		}
		return p
	}

	var end struct {
		Summary struct {
			Pairs []jsonPair `json:"pairs"`
		} `json:"summary"`
	}
	p := run("--pairs --output json")
	if err := json.Unmarshal([]byte(p.Out.LastLine()), &end); err != nil {
		t.Fatal(err)
	}
	if got, all := len(end.Summary.Pairs), len(sim.Features())*len(sim.OverlapFaults()); got != all {
		t.Errorf("%d pairs, of %d", got, all)
	}
	met := slices.DeleteFunc(end.Summary.Pairs, func(pair jsonPair) bool { return pair.Seeds == 0 })
	if want := []jsonPair{{meeting.Feature, meeting.Fault, 2}}; !slices.Equal(met, want) {
		t.Errorf("met %v, want %v", met, want)
	}

	var columns []string
	for line := range strings.Lines(run("--pairs").Out.String()) {
		switch fields := strings.Fields(line); {
		case len(fields) == 0:
		case fields[0] == sim.OverlapFaults()[0].Name && columns == nil:
			columns = fields
		case fields[0] == meeting.Feature && len(fields) == len(columns)+1:
			if got := fields[1+slices.Index(columns, meeting.Fault)]; got != "2" {
				t.Errorf("the table says %s: %s", got, line)
			}
			return
		}
	}
	t.Errorf("no table has %s", meeting.Feature)
}
