//go:build linux

package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestOrderOfRound(t *testing.T) {
	for items, want := range map[string]string{"": "   ", "ab": "ab ba ba ab", "abc": "abc cba bca acb"} {
		var got []string
		for round := range 4 {
			got = append(got, string(orderOfRound([]byte(items), round)))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSelectLoads(t *testing.T) {
	for _, c := range []struct {
		names, only string
		hasBefore   bool
		want        string
	}{
		{"16k,io-uring", "", false, "16k [replicated Kafka fsync Kafka, flush.messages=1] io-uring [posix io_uring] "},
		{"16k", "fsync", false, "16k [fsync] "},
		{"16k", "", true, "16k [replicated replicated before fsync fsync before] "},
		{"franz-go", "Kafka", false, "franz-go [Kafka Kafka, flush.messages=1] "},
		{"1000", "fsync", false, "cluster-16k [fsync] 16k-1000 [fsync] producer-tool-1000 [fsync] "},
		{"targets", "fsync", false, "sustained [fsync] 16k [fsync] consume [fsync] staggered [fsync] lone [fsync] "},
		{"device", "", false, ""},
		{"16K", "", false, `unknown row or suite "16K"`},
		{"lone", "Kafka", false, "these rows run on none of these systems"},
	} {
		selected, err := selectLoads(strings.Split(c.names, ","), strings.Fields(c.only), c.hasBefore)
		got := ""
		for _, s := range selected {
			got += fmt.Sprintf("%s %v ", s.id, s.columns)
		}
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s on %q: got %q, want %q", c.names, c.only, got, c.want)
		}
	}
}

// TestSchedule checks the order of the turns. A + marks a cluster that keeps running.
func TestSchedule(t *testing.T) {
	o := options{duration: time.Second, maxDiskGB: 1}
	if err := o.parse([]string{filepath.Join(t.TempDir(), "data"), "3", "16k,16k-1000"}, []string{replicated, kafka}, nil); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, turn := range o.schedule() {
		text := fmt.Sprintf("%d%c", turn.brokers, turn.system[0])
		if turn.keepRunning {
			text += "+"
		}
		got = append(got, text)
	}
	if want := "1r 1K+ 1K+ 1r 1K 1r 3r 3K 3K 3r 3K 3r"; strings.Join(got, " ") != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestDefaultRun checks that the default measures every target, in about half an hour.
func TestDefaultRun(t *testing.T) {
	o := options{duration: minWindow, maxWarmup: defaultMaxWarmup, maxDiskGB: 1}
	if err := o.parse([]string{filepath.Join(t.TempDir(), "data")}, nil, nil); err != nil {
		t.Fatal(err)
	}
	measured := map[[2]string]int{}
	for _, turn := range o.schedule() {
		for _, s := range turn.selected {
			for _, column := range s.columns {
				measured[[2]string{s.id, column}]++
			}
		}
	}
	for _, target := range targets {
		l, _ := findLoad(target.id)
		ours, theirs := measured[[2]string{l.id, target.column}], measured[[2]string{l.id, target.baseline}]
		if ours != minRounds || target.baseline != "" && theirs != minRounds || !slices.Contains(l.shown, target.metric) {
			t.Errorf("%v: got %d and %d rounds of %v", target, ours, theirs, l.shown)
		}
	}
	if got := o.estimate(); got < 15*time.Minute || got > 40*time.Minute {
		t.Errorf("expected duration: got %v, want 15m to 40m", got)
	}
}
