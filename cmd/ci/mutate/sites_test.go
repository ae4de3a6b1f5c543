package main

import (
	"fmt"
	"go/format"
	"reflect"
	"strings"
	"testing"
)

func TestSites(t *testing.T) {
	for body, want := range map[string]string{
		"a := 1; a = 2; a++; g()":            "drop a = 2, drop a++, drop g()",
		"if a && (b || c) { return }":        "true a, false b, false c",
		"switch { case a: g() }":             "false a, drop g()",
		"switch x { case a: }":               "",
		"g(func() { h() })":                  "drop g(func() { h() }), drop h()",
		"if a { event.X.Logf(b) }; panic(a)": "",
		"if mutant.On(mutant.X) { g() }":     "",
	} {
		text, sites, err := instrument("x.go", []byte("package p\nfunc f() { "+body+" }\n"), wholeFile, nil)
		var got []string
		for _, s := range sites {
			got = append(got, s.operator+" "+s.text)
		}
		if err != nil || strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q and error %v, want %s", body, got, err, want)
		}
		if _, err := format.Source(text); err != nil {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestOnlyAddedLinesAreSelected(t *testing.T) {
	added := addedLines("--- x.go\n+++ x.go\n@@ -3 +3 @@\n@@ -5,2 +4,0 @@\n@@ -7,0 +6,2 @@ func f() {\n")
	_, sites, err := instrument("x.go", []byte("package p\nfunc f() {\na()\nb()\nc()\nd()\ne()\n}\n"), added["x.go"], nil)
	want := "[x.go:3 f: drop `a()` x.go:6 f: drop `d()` x.go:7 f: drop `e()`]"
	if got := fmt.Sprint(sites); err != nil || got != want {
		t.Errorf("got %s and error %v, want %s", got, err, want)
	}
}

func TestSeedChoosesTheSample(t *testing.T) {
	sites := []site{{id: 1, file: "core/small/x.go"}}
	for id := range 100 {
		sites = append(sites, site{id: id + 2, file: "core/large/x.go"})
	}
	sample := func(seed uint64) []*mutant { return (&options{seed: seed, sample: 5}).chooseSample(sites) }
	if len(sample(1)) != 6 || !reflect.DeepEqual(sample(1), sample(1)) || reflect.DeepEqual(sample(1), sample(2)) {
		t.Errorf("seeds 1 and 2: got %v and %v, want six mutants that depend only on the seed", sample(1), sample(2))
	}
}

func TestInvalidOptionsAreRejected(t *testing.T) {
	for _, args := range []string{"disk", "core/../disk", "-tests net", "-jobs 0", "-sample -1", "-changed HEAD core"} {
		if _, err := parseOptions(strings.Fields(args)); err == nil {
			t.Errorf("%s: got no error", args)
		}
	}
}
