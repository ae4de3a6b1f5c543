//go:build linux

package main

import "testing"

func spreadOver(numbers ...float64) spread {
	rows := []row{{Error: "failed rounds do not count", Values: values{p99: 1e9}}, {}}
	for _, n := range numbers {
		rows = append(rows, row{Values: values{p99: n}})
	}
	return spreadOf(rows, p99)
}

func TestSpread(t *testing.T) {
	for _, c := range []struct{ got, want spread }{
		{spreadOver(), spread{}},
		{spreadOver(9, 1, 2), spread{2, 1, 9, 3}},
		{spreadOver(9, 1, 2, 4), spread{3, 1, 9, 4}},
		{spreadOver(8, 12, 16).over(spreadOver(2, 4, 4, 8)), spread{3, 1, 8, 3}},
		{spreadOver(1).over(spreadOver(0, 1)), spread{}},
		{spreadOver(1).over(spreadOver()), spread{}},
	} {
		if c.got != c.want {
			t.Errorf("got %#v, want %#v", c.got, c.want)
		}
	}
}

func TestCompareSpreads(t *testing.T) {
	for _, c := range []struct {
		after spread
		m     metric
		want  string
	}{
		{spreadOver(13, 14, 15), megabytes, "better"},
		{spreadOver(13, 14, 15), p99, "worse"},
		{spreadOver(7, 8, 9), megabytes, "worse"},
		{spreadOver(7, 8, 9), p99, "better"},
		{spreadOver(12, 50, 60), megabytes, "inconclusive"},
		{spreadOver(1, 2, 10), megabytes, "inconclusive"},
		{spreadOver(1, 50, 60), megabytes, "inconclusive"},
		{spreadOver(50, 60), megabytes, "too few rounds"},
	} {
		if got := compareSpreads(c.after, spreadOver(10, 11, 12), c.m); got != c.want {
			t.Errorf("%v %s against 10 to 12: got %s, want %s", c.after, c.m, got, c.want)
		}
	}
}

func TestCheckTarget(t *testing.T) {
	for _, c := range []struct {
		s    spread
		m    metric
		want string
	}{
		{spreadOver(2, 3, 4), megabytes, "met"},
		{spreadOver(1.9, 3, 4), megabytes, "undecided"},
		{spreadOver(1, 1, 2), megabytes, "undecided"},
		{spreadOver(1, 1, 1.9), megabytes, "missed"},
		{spreadOver(1, 1, 2), p99, "met"},
		{spreadOver(1, 1, 2.1), p99, "undecided"},
		{spreadOver(2.1, 3, 4), p99, "missed"},
		{spreadOver(3, 4), megabytes, "too few rounds"},
	} {
		if got := checkTarget(c.s, 2, c.m); got != c.want {
			t.Errorf("%v %s with a target of 2: got %s, want %s", c.s, c.m, got, c.want)
		}
	}
}

func TestCaveats(t *testing.T) {
	for m, want := range map[metric]string{
		kernelCores: "", otherCores: "busy machine", pauseCores: "busy machine", stealPercent: "busy machine", otherMegabytes: "busy machine",
		jitPercent: "cold JVM", clientJITPercent: "cold JVM", unwrittenPercent: "page cache still filling",
	} {
		if want != "" {
			want = " (unreliable: " + want + ")"
		}
		if got := formatCaveats(load{}, []row{{Values: values{window: 10}}, {Values: values{window: 10, m: 11}}}); got != want {
			t.Errorf("%s: got %q, want %q", m, got, want)
		}
	}
	short := []row{{Values: values{window: 9}}}
	if timed, counted := formatCaveats(load{}, short), formatCaveats(load{isCount: true}, short); timed != " (unreliable: short windows)" || counted != "" {
		t.Errorf("a short window: got %q for a time and %q for a count", timed, counted)
	}
}
