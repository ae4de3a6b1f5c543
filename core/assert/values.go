package assert

import (
	"cmp"
	"fmt"

	"barnabas/core/internal/strict"
	"barnabas/core/mutant"
)

// The assertions in this file report the values that violate an invariant. The subject names what
// the values belong to, such as a partition; it must be an existing string, so that a passing
// assertion allocates nothing. The text states what must be true.
//
// They are off while a mutant is enabled, because a mutant must be detected by an independent
// checker, not by the code that it changes. Package strict runs mutants with them too.

// Equal panics unless got == want.
func Equal[T comparable](got, want T, subject, text string) {
	if got != want {
		fail(subject, text, got, "", want)
	}
}

// AtLeast panics unless got >= limit.
func AtLeast[T cmp.Ordered](got, limit T, subject, text string) {
	if got < limit { //core:float every caller passes integers
		fail(subject, text, got, "at least ", limit)
	}
}

// AtMost panics unless got <= limit.
func AtMost[T cmp.Ordered](got, limit T, subject, text string) {
	if got > limit { //core:float every caller passes integers
		fail(subject, text, got, "at most ", limit)
	}
}

func fail(subject, text string, got any, relation string, want any) {
	Failf("%s: %s: got %v, want %s%v", subject, text, got, relation, want)
}

// Failf panics with a message. It is for an invariant that is not a single comparison:
//
//	if offset < start || offset > end {
//		assert.Failf("%s: offset %d must be within [%d, %d]", name, offset, start, end)
//	}
//
// It returns if a mutant is enabled.
func Failf(format string, args ...any) {
	if !mutant.AnyOn() || strict.IsOn() {
		panic(Failure{Text: fmt.Sprintf(format, args...)})
	}
}
