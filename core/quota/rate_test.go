package quota

import (
	"math"
	"math/big"
	"testing"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

// RateOf agrees with exact arithmetic.
func TestRatesAreReadExactly(t *testing.T) {
	check := func(t interface{ Errorf(string, ...any) }, value float64) {
		exact := new(big.Float).SetPrec(200).SetFloat64(value)
		want, _ := new(big.Float).SetPrec(200).Mul(exact, big.NewFloat(million)).Int(nil)
		rate := Unlimited
		if want.IsInt64() {
			rate = max(Rate(want.Int64()), 1)
		}
		if got := RateOf(value); got != rate {
			t.Errorf("RateOf(%g): got %d, want %d", value, got, rate)
		}
		limit := new(big.Float).SetInt64(math.MaxInt64)
		limit.Add(limit, big.NewFloat(1))
		if got, want := IsWhole(value), exact.IsInt() && exact.Cmp(limit) <= 0; got != want {
			t.Errorf("IsWhole(%g): got %v, want %v", value, got, want)
		}
	}
	for _, value := range []float64{1, 0.5, 1e-6, 1e-9, 5e-324, 1048576, 10.25, 1e12, 9.3e12, 1e18, math.MaxInt64, 1 << 62, 1 << 52, 1<<53 - 1, math.MaxFloat64} {
		check(t, value)
	}
	rapid.Check(t, func(t *rapid.T) {
		check(t, math.Ldexp(rapid.Float64Range(1, 2).Draw(t, "fraction"), rapid.IntRange(-80, 80).Draw(t, "exponent")))
		check(t, float64(rapid.Int64Min(1).Draw(t, "whole")))
	})
	if RateOf(math.Inf(1)) != Unlimited || !IsAboveZero(math.Inf(1)) {
		t.Error("infinity is not treated as unlimited")
	}
	for _, value := range []float64{0, math.Copysign(0, -1), -1, math.NaN(), math.Inf(-1)} {
		if IsAboveZero(value) {
			t.Errorf("IsAboveZero(%g): got true", value)
		}
	}
}
