// Package quota knows how much clients may do, and what they have done: the limits that operators set for users and client ids, and the
// account of each client that one of them holds for. It holds nobody back; who answers clients asks it and does that.
package quota

import (
	"math"
	"math/bits"
	"time"
)

// Amount is how much somebody does, in millionths: of a byte, of a percent of one processor's second, of a partition.
type Amount int64

// million is how many millionths are one.
const million = 1_000_000

// Of returns the amount of n whole things.
func Of(n int) Amount { return Amount(min(int64(n), math.MaxInt64/million) * million) }

// OfTime returns the amount of a processor's time, in percent.
func OfTime(d time.Duration) Amount { return Amount(100 * d / (time.Second / million)) }

// Whole returns how many whole things that is.
func (a Amount) Whole() int { return int(a / million) }

// Rate is an amount in a second, and at least 1.
type Rate int64

// Unlimited is the greatest rate. Whatever is above it, in the metadata, is taken for it.
const Unlimited Rate = math.MaxInt64

// The parts of a double.
const (
	fractionBits = 52
	exponentBits = 11
	exponentBias = 1<<(exponentBits-1) - 1
)

// RateOf reads a double above 0, as Kafka's requests and records have rates. It takes the double's bits apart instead of calculating with it.
func RateOf(value float64) Rate {
	all := math.Float64bits(value)
	fraction, exponent := all&(1<<fractionBits-1), int(all>>fractionBits)&(1<<exponentBits-1)
	switch exponent {
	case 1<<exponentBits - 1: // infinite
		return Unlimited
	case 0:
		exponent = 1
	default:
		fraction |= 1 << fractionBits
	}
	high, low := bits.Mul64(fraction, million)
	shift := exponent - exponentBias - fractionBits // the value is fraction times 2 to that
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

// infinityBits are the bits of the greatest double. What is below 0, or no number, has greater ones.
const infinityBits = (1<<exponentBits - 1) << fractionBits

// IsAboveZero says whether a double is a number above 0.
func IsAboveZero(value float64) bool {
	all := math.Float64bits(value)
	return all > 0 && all <= infinityBits
}

// IsSame says whether two doubles are the same.
func IsSame(a, b float64) bool { return math.Float64bits(a) == math.Float64bits(b) }

// IsWhole says whether a double above 0 is a whole number that an int64 has room for, or the next one: no double tells the two apart.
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

// maxThrottle is what the use of one thing may take at most, so that a rate that was far too small is no sentence for ever.
const maxThrottle = time.Hour

// durationFor returns how long the rate needs for an amount.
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

// amountIn returns how much the rate allows in a time.
func (r Rate) amountIn(d time.Duration) Amount {
	high, low := bits.Mul64(uint64(r), uint64(max(d, 0)))
	if high >= uint64(time.Second) {
		return math.MaxInt64
	}
	whole, _ := bits.Div64(high, low, uint64(time.Second))
	return Amount(min(whole, math.MaxInt64))
}
