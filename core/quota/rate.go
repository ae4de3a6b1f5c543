// Package quota implements client quotas. [Limits] holds the rates that operators set for users and
// client IDs, and [Tracker] records usage in token buckets and computes throttle times. The request
// handlers do the throttling.
package quota

import (
	"math"
	"math/bits"
	"time"
)

// Amount is a usage in millionths of a unit: a byte, a percent of a CPU second, or a partition.
type Amount int64

// million is the Amount of one unit.
const million = 1_000_000

// Of returns the Amount of n units.
func Of(n int) Amount { return Amount(min(int64(n), math.MaxInt64/million) * million) }

// OfTime returns the Amount of a CPU time, in percent of a second.
func OfTime(d time.Duration) Amount { return Amount(100 * d / (time.Second / million)) }

// Whole returns the number of whole units.
func (a Amount) Whole() int { return int(a / million) }

// Rate is an Amount per second. It is at least 1.
type Rate int64

// Unlimited is the highest rate. Larger values in the metadata are clamped to it.
const Unlimited Rate = math.MaxInt64

// The layout of a float64.
const (
	fractionBits = 52
	exponentBits = 11
	exponentBias = 1<<(exponentBits-1) - 1
)

// RateOf converts a positive float64, as in Kafka's requests and records, to a Rate. It works on
// the bits, without floating-point arithmetic.
func RateOf(value float64) Rate {
	all := math.Float64bits(value)
	fraction, exponent := all&(1<<fractionBits-1), int(all>>fractionBits)&(1<<exponentBits-1)
	switch exponent {
	case 1<<exponentBits - 1: // infinity
		return Unlimited
	case 0:
		exponent = 1
	default:
		fraction |= 1 << fractionBits
	}
	high, low := bits.Mul64(fraction, million)
	shift := exponent - exponentBias - fractionBits // the value is fraction × 2^shift
	switch {
	case shift > 0 && (high > 0 || bits.Len64(low)+shift > 63):
		return Unlimited
	case shift > 0:
		return Rate(low << shift)
	case shift <= -64:
		high, low = 0, high>>(-shift-64)
	default:
		high, low = high>>-shift, low>>-shift|high<<(64+shift)
	}
	if high > 0 || low > uint64(Unlimited) {
		return Unlimited
	}
	return max(Rate(low), 1)
}

// infinityBits is the bit pattern of +Inf. Negative numbers and NaNs have larger patterns.
const infinityBits = (1<<exponentBits - 1) << fractionBits

// IsAboveZero reports whether value is a positive number.
func IsAboveZero(value float64) bool {
	all := math.Float64bits(value)
	return all > 0 && all <= infinityBits
}

// IsSame reports whether two float64 values have the same bits.
func IsSame(a, b float64) bool { return math.Float64bits(a) == math.Float64bits(b) }

// IsWhole reports whether a positive float64 is an integer of at most 2^63, which a float64 cannot
// distinguish from the largest int64.
func IsWhole(value float64) bool {
	all := math.Float64bits(value)
	fraction, exponent := all&(1<<fractionBits-1), int(all>>fractionBits)-exponentBias
	switch {
	case exponent < 0:
		return false
	case exponent < fractionBits:
		return fraction&(1<<(fractionBits-exponent)-1) == 0
	}
	return exponent < 63 || exponent == 63 && fraction == 0
}

// maxThrottle limits the throttle time for one use, so that a rate that was set far too low does
// not block a client forever.
const maxThrottle = time.Hour

// durationFor returns the time that an amount takes at this rate.
func (r Rate) durationFor(n Amount) time.Duration {
	high, low := bits.Mul64(uint64(max(n, 0)), uint64(time.Second))
	if high >= uint64(r) {
		return maxThrottle
	}
	whole, rest := bits.Div64(high, low, uint64(r))
	if rest > 0 && whole < uint64(maxThrottle) {
		whole++
	}
	return time.Duration(min(whole, uint64(maxThrottle)))
}

// amountIn returns the amount that this rate allows in d.
func (r Rate) amountIn(d time.Duration) Amount {
	high, low := bits.Mul64(uint64(r), uint64(max(d, 0)))
	if high >= uint64(time.Second) {
		return math.MaxInt64
	}
	whole, _ := bits.Div64(high, low, uint64(time.Second))
	return Amount(min(whole, math.MaxInt64))
}
