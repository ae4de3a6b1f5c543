package compare

import (
	"math"
	"math/rand/v2"
	"testing"

	"barnabas/fuzz/sample"
)

func (d *Difference) covers(value float64) bool {
	return d.Interval != nil && d.Interval[0] <= value && value <= d.Interval[1]
}

func TestStudentQuantile(t *testing.T) {
	for degrees, want := range map[int]float64{5: 2.5706, 10: 2.2281, 29: 2.0452, 1000: 1.9623} {
		if got := studentQuantile(degrees); math.Abs(got-want) > 0.001 {
			t.Errorf("%d degrees: got %v, want %v", degrees, got, want)
		}
	}
}

// The seeds vary far more than the arms, so an unpaired interval would always cover the difference.
func TestIntervalCoverage(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		name       string
		seeds      int
		difference func() float64
		mean       float64
		minPercent int
	}{
		{"none", minSeeds, random.NormFloat64, 0, 93},
		{"skewed", 30, random.ExpFloat64, 1, 91},
		{"in one seed of ten", 200, func() float64 { return float64(random.IntN(10) / 9) }, 0.1, 91},
	} {
		const trials = 2000
		covered := 0
		for range trials {
			baseline, arm := make([]float64, c.seeds), make([]float64, c.seeds)
			for i := range baseline {
				baseline[i] = 1000 * random.Float64()
				arm[i] = baseline[i] + c.difference()
			}
			if pairedDifference(baseline, arm).covers(c.mean) {
				covered++
			}
		}
		if percent := 100 * covered / trials; percent < c.minPercent || percent > 96 {
			t.Errorf("%s: coverage: got %d%%, want %d%% to 96%%", c.name, percent, c.minPercent)
		}
	}
}

func TestVerdicts(t *testing.T) {
	for want, arm := range map[string][]float64{
		verdictIdentical: {0, 0, 0, 0, 0, 0}, verdictTooFew: {9, 9, 9, 9, 9, 0}, verdictUnclear: {1, -1, 2, -2, 3, -1},
		verdictHigher: {1, 2, 1, 2, 1, 2}, verdictLower: {-1, -1, -1, -1, -1, -1},
	} {
		if got := pairedDifference(make([]float64, 6), arm).Verdict; got != want {
			t.Errorf("%v: got %q, want %q", arm, got, want)
		}
	}
}

// A lone batch on one broker takes one round trip, so a longer one adds exactly its difference.
func TestIntervalsOfSimulatedArms(t *testing.T) {
	sample.Skip(t)
	s := newTestStudy(t, "brokers=1; warm-up=1s; duration=1s; rate=10; groups=0; producers=1", "local-rtt=2ms", "local-rtt=12ms")
	const studies, seeds, want = 10, 10, 10.0
	covered := 0
	for study := range uint64(studies) {
		var values [2][]float64
		for arm := range values {
			for i := range uint64(seeds) {
				values[arm] = append(values[arm], s.Arms[0].Load.Summarize(runArm(s, arm, study*seeds+i)).Values[LatencyP50.Name])
			}
		}
		if d := pairedDifference(values[0], values[1]); d.covers(want) && !d.covers(0.9*want) {
			covered++
		}
	}
	if covered < 7 {
		t.Errorf("narrow intervals that cover %v ms: got %d of %d, want at least 7", want, covered, studies)
	}
}
