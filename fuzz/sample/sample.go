// Package sample shortens expensive tests in a plain `go test`, which is a newcomer's first command.
//
// Nothing is left out if TEST_LONG or TEST_FULL is 1, or if the command selects tests with -run or
// has a flag that a test defines. CI sets TEST_LONG. A test logs whatever it leaves out.
//
// A sample must be a fixed subset of the test's cases, so that it passes if the whole test does. A
// minimum over all cases must scale with the sample, with a wide margin, or apply only without it.
package sample

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// IsOn reports whether tests run only their samples.
func IsOn() bool {
	for _, arg := range os.Args[1:] {
		name, _, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		if strings.HasPrefix(arg, "-") && (name == "test.run" || !strings.HasPrefix(name, "test.")) {
			return false
		}
	}
	return os.Getenv("TEST_LONG") != "1" && os.Getenv("TEST_FULL") != "1"
}

// Skip leaves out a test that cannot be divided. A cheaper test must cover the same feature.
func Skip(t testing.TB) {
	t.Helper()
	if IsOn() {
		t.Skip("not in the sample; TEST_LONG=1 runs it")
	}
}

// Size returns the number of seeds or rounds to run: few in the sample, and otherwise all.
func Size[N int | uint64](t testing.TB, few, all N) N {
	t.Helper()
	if !IsOn() || few >= all {
		return all
	}
	t.Logf("the sample has %d of %d cases; TEST_LONG=1 runs the others", few, all)
	return few
}

// Every returns the cases to run. The sample has every nth one, starting with the first.
func Every[T any](t testing.TB, n int, cases []T) []T {
	t.Helper()
	size := Size(t, (len(cases)+n-1)/n, len(cases))
	if size == len(cases) {
		return cases
	}
	kept := make([]T, size)
	for i := range kept {
		kept[i] = cases[i*n]
	}
	return kept
}

// EveryKey is like Every, for cases in the order of their names.
func EveryKey[T any](t testing.TB, n int, cases map[string]T) map[string]T {
	t.Helper()
	kept := make(map[string]T)
	for _, name := range Every(t, n, slices.Sorted(maps.Keys(cases))) {
		kept[name] = cases[name]
	}
	return kept
}

// Checks limits the sample of the test's rapid properties to their first n cases. The test must not
// be parallel, because rapid has only a global flag for that.
func Checks(t testing.TB, n int) {
	t.Helper()
	checks := flag.Lookup("rapid.checks").Value
	usual := checks.String()
	all, err := strconv.Atoi(usual)
	if err != nil {
		t.Fatal(err)
	}
	_ = checks.Set(strconv.Itoa(Size(t, n, all))) // the flag accepts every integer
	t.Cleanup(func() { _ = checks.Set(usual) })
}
