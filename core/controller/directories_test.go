package controller_test

import (
	"fmt"
	"testing"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// restart registers a broker again with the numbered log directory, and unfences it.
func (r *harness) restart(id int32, disk byte, whole bool) {
	records, _ := r.c.Register(controller.Registration{
		ID: id, Incarnation: protocol.UUID{byte(id), byte(len(r.log))}, LogDirs: []protocol.UUID{{1, 15: disk}}, NoKnownLoss: whole,
	}, r.end())
	r.append(records)
	r.append(r.c.Unfence(id))
	// Each broker reports its log, which has records only on its original disk.
	logs := make(map[int32]metadata.LogSummary)
	for id, b := range r.c.Image().Brokers.All {
		if logs[id] = logOf(0); b.LogDirs[0][15] == byte(id) {
			logs[id] = logOf(10, 0, 0)
		}
	}
	r.reportLogs(logs, 0)
	r.reportLogs(logs, 2*comparisonTimeout)
}

// setFeatureLevel sets the level of a feature.
func (r *harness) setFeatureLevel(feature string, level int16) {
	r.append([]protocol.Record{{Message: &protocol.FeatureLevelRecord{Name: feature, FeatureLevel: level}}})
}

// The brokers of t-0 stop in order, and return. A broker that returns with a new disk never causes
// other replicas to truncate, even if ELR is disabled.
func TestBrokerReturnsWithAnotherDisk(t *testing.T) {
	type back struct {
		id    int32
		disk  byte // 1, 2 and 3 are the brokers' original disks
		whole bool
	}
	for name, c := range map[string]struct {
		replicas, stops []int32
		back            []back
		want            string // the leader after each restart, and the ISR
	}{
		"all keep their disks":                                    {[]int32{1, 2, 3}, []int32{1, 2, 3}, []back{{1, 1, true}, {2, 2, true}, {3, 3, true}}, "-1[3] -1[3] 3[3]"},
		"power loss":                                              {[]int32{1, 2, 3}, []int32{1, 2, 3}, []back{{1, 1, false}, {2, 2, false}, {3, 3, false}}, "-1[3] -1[3] 3[3]"},
		"the last ISR member loses its disk":                      {[]int32{1, 2, 3}, []int32{1, 2, 3}, []back{{3, 9, false}, {1, 1, true}, {2, 2, true}}, "-1[] -1[] -1[]"},
		"the last ISR member gets its disk back":                  {[]int32{1, 2, 3}, []int32{1, 2, 3}, []back{{3, 9, false}, {1, 1, true}, {3, 3, false}}, "-1[] -1[] 3[3]"},
		"another replica loses its disk":                          {[]int32{1, 2, 3}, []int32{1, 2, 3}, []back{{1, 9, false}, {2, 2, true}, {3, 3, true}}, "-1[3] -1[3] 3[3]"},
		"all disks are new":                                       {[]int32{1, 2, 3}, []int32{1, 2, 3}, []back{{3, 9, false}, {1, 8, false}, {2, 7, false}}, "-1[] -1[] -1[]"},
		"all disks are new, and the last ISR member returns last": {[]int32{1, 2, 3}, []int32{1, 2, 3}, []back{{1, 8, false}, {2, 7, false}, {3, 9, false}}, "-1[3] -1[3] -1[]"},
		"all disks are new, and one broker gets its own back":     {[]int32{1, 2, 3}, []int32{1, 2, 3}, []back{{1, 8, false}, {1, 1, false}, {2, 7, false}, {3, 9, false}}, "-1[3] -1[3] -1[3] -1[]"},
		"the only replica has a new disk":                         {[]int32{1}, []int32{1}, []back{{1, 9, false}, {1, 8, false}, {1, 1, false}}, "-1[] -1[] 1[1]"},
		"other replicas are in the ISR":                           {[]int32{1, 2, 3}, []int32{1}, []back{{1, 9, false}}, "2[2 3]"},
	} {
		r := newHarness(t, 3)
		r.setFeatureLevel("eligible.leader.replicas.version", 0)
		r.create(assigned("t", c.replicas))
		for _, id := range c.stops {
			r.append(r.c.Fence(id))
		}
		got := ""
		for i, b := range c.back {
			if r.restart(b.id, b.disk, b.whole); i > 0 {
				got += " "
			}
			got += fmt.Sprintf("%d%v", r.partition("t", 0).Leader, r.partition("t", 0).ISR)
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
