package cluster

import (
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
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
	all := newThrottle(c, targets, 1000, nil)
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

func TestInheritedThrottle(t *testing.T) {
	for _, test := range []struct {
		name, leaders, followers string
		isRunning, isContinued   bool
		want                     string
	}{
		{"ended", "0:0", "0:1", false, false, "[topic t broker 0 broker 1]"},
		{"ended, with many old replicas", "*", "0:1", false, false, "[topic t broker 0 broker 1 broker 2]"},
		{"continued", "*", "*", true, true, "[topic t broker 0 broker 1 broker 2]"},
		{"of another command", "0:0", "0:1", true, false, "[]"},
		{"lasting, for all replicas", "*", "*", false, false, "[]"},
		{"lasting, for some replicas", "0:0,0:1", "0:0,0:1", false, false, "[]"},
		{"lasting, for followers", "", "0:1", true, true, "[]"},
	} {
		c, targets := healthyCluster("aaa", []int32{1}).snapshot(), assignments{}
		c.topics["t"][0].isRunning = test.isRunning
		if test.isContinued {
			targets[topicPartition{"t", 0}] = []int32{2}
		}
		topics := throttle{{kmsg.ConfigResourceTypeTopic, "t", [2]string{test.leaders, test.followers}}}
		if got := fmt.Sprint(c.inheritedThrottle(topics, targets)); got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
		topics = append(topics, throttledResource{kmsg.ConfigResourceTypeTopic, "lasting", [2]string{"", "*"}})
		if got := c.inheritedThrottle(topics, targets); !test.isContinued && len(got) > 0 || len(got) > 2 {
			t.Errorf("%s, beside a lasting throttle: got %v", test.name, got)
		}
	}
}

func TestThrottleReachesOfflineBrokers(t *testing.T) {
	m := healthyCluster("aaaa", []int32{0, 1, 2})
	for id := 1; id < 4; id++ {
		m.brokers[id].state = "offline"
	}
	inherited := throttle{{kind: kmsg.ConfigResourceTypeBroker, name: "1"}}
	got := fmt.Sprint(newThrottle(m.snapshot(), assignments{{"t", 0}: {1, 2, 3}}, 1000, inherited))
	if want := "[topic t broker 0 broker 1 broker 3]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
