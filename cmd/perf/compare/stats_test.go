//go:build linux

package main

import "testing"

func spreadOver(numbers ...float64) spread {
	rows := []result{{Error: "failed rounds do not count", Values: values{ackP99: 1e9}}, {}}
	for _, n := range numbers {
		rows = append(rows, result{Values: values{ackP99: n}})
	}
	return spreadOf(rows, ackP99)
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
		{spreadOver(13, 14, 15), ackP99, "worse"},
		{spreadOver(7, 8, 9), megabytes, "worse"},
		{spreadOver(7, 8, 9), ackP99, "better"},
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
