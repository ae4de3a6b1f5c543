package cluster

import (
	"fmt"
	"slices"
	"testing"
)

// Brokers reject a config of over 32,767 bytes, and a request with over 512 KiB of lists.
func TestThrottleFitsTheLimitsOfBrokers(t *testing.T) {
	c, targets := healthyCluster("aaaa").snapshot(), assignments{}
	for i, partitions := range append([]int{10_000, 2}, slices.Repeat([]int{1500}, 30)...) {
		topic := fmt.Sprintf("t%02d", i)
		for index := range int32(partitions) {
			p := &partitionSnapshot{topicPartition: topicPartition{topic, index}, replicas: []int32{0, 1, 2}}
			c.topics[topic], targets[p.topicPartition] = append(c.topics[topic], p), []int32{0, 1, 3}
		}
	}
	all := newThrottle(c, targets, 1000)
	if got, want := fmt.Sprint(all[0].values, all[1].values), "[* *] [0:0,0:1,0:2,1:0,1:1,1:2 0:3,1:3]"; got != want {
		t.Errorf("lists: got %.100s, want %s", got, want)
	}
	if got := slices.Concat(all.chunks()...); !slices.Equal(got, all) || len(all) != 32+4 {
		t.Errorf("resources: got %d in requests and %d in all, want 36", len(got), len(all))
	}
	for _, part := range all.chunks() {
		bytes := 0
		for _, r := range part {
			bytes += len(r.values[0]) + len(r.values[1])
		}
		if bytes > 512<<10 {
			t.Errorf("a request has %d bytes of lists", bytes)
		}
	}
}
