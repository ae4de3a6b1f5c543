package compare

import (
	"math"
	"slices"
)

const (
	confidence = 0.95
	// minSeeds is the smallest number of seeds whose differences are unlikely to have one sign by chance.
	minSeeds = 6
)

// The values of Difference.Verdict.
const (
	verdictHigher    = "higher"
	verdictLower     = "lower"
	verdictUnclear   = "no difference shown"
	verdictIdentical = "identical"
	verdictTooFew    = "too few seeds differ"
)

// Difference is the mean of the differences between an arm and the baseline, seed by seed.
type Difference struct {
	Mean float64 `json:"mean"`
	// Interval is Student's confidence interval of the mean. It is nil if fewer than minSeeds differ,
	// because so few say little about the size of a rare difference.
	Interval    *[2]float64 `json:"interval"`
	SeedsDiffer int         `json:"seeds_differ"`
	Verdict     string      `json:"verdict"`
}

func mean(values []float64) (sum float64) {
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}

func pairedDifference(baseline, arm []float64) *Difference {
	d, differences := new(Difference), slices.Clone(arm)
	for i := range differences {
		differences[i] -= baseline[i]
		if differences[i] != 0 {
			d.SeedsDiffer++
		}
	}
	d.Mean = mean(differences)
	if d.SeedsDiffer >= minSeeds {
		n, squares := float64(len(differences)), 0.0
		for _, v := range differences {
			squares += (v - d.Mean) * (v - d.Mean)
		}
		margin := studentQuantile(len(differences)-1) * math.Sqrt(squares/(n-1)/n)
		d.Interval = &[2]float64{d.Mean - margin, d.Mean + margin}
	}
	switch {
	case d.SeedsDiffer == 0:
		d.Verdict = verdictIdentical
	case d.Interval == nil:
		d.Verdict = verdictTooFew
	case d.Interval[0] > 0:
		d.Verdict = verdictHigher
	case d.Interval[1] < 0:
		d.Verdict = verdictLower
	default:
		d.Verdict = verdictUnclear
	}
	return d
}

// studentQuantile returns the two-sided critical value of Student's t distribution, by its Cornish-Fisher
// expansion. From five degrees of freedom on, the error is below 0.001.
func studentQuantile(degrees int) float64 {
	z, n := math.Sqrt2*math.Erfinv(confidence), float64(degrees)
	s := z * z
	return z * (1 + (s+1)/(4*n) + ((5*s+16)*s+3)/(96*n*n) + (((3*s+19)*s+17)*s-15)/(384*n*n*n) +
		((((79*s+776)*s+1482)*s-1920)*s-945)/(92160*n*n*n*n))
}
