package cluster

import (
	"strings"
	"testing"
)

func TestStatusNamesEachCauseOnce(t *testing.T) {
	blocked := []blockage{{State: "disk-full", Cause: "full\x1b[2J", Remedy: "free space"}}
	for i := range int32(maxListedPartitions + 5) {
		blocked = append(blocked, blockage{State: "no-leader", Cause: "down", Remedy: "start it", Topic: "a", Partition: i})
	}
	v := clusterStatus{brokers: []brokerStatus{{Broker: 1, Blocked: blocked}, {Broker: 2, Blocked: blocked[1:]}}}
	const want = `blocked (disk-full) on broker 1: full\x1b[2J
  way out: free space
blocked (no-leader) on broker 1,2: down
  way out: start it
  partitions: a[0] a[1] a[2] a[3] a[4] a[5] a[6] a[7] a[8] a[9] and more
`
	if got := v.format(false); !strings.HasSuffix(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestHungOrSlowDiskIsUnhealthy(t *testing.T) {
	for state, want := range map[string]bool{"disk-hung": true, "disk-slow": true, "cleanup": false} {
		if got := (brokerStatus{Blocked: []blockage{{State: state}}}).isUnhealthy(); got != want {
			t.Errorf("%s is unhealthy: got %t, want %t", state, got, want)
		}
	}
}
