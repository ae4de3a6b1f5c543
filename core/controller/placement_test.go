package controller_test

import (
	"fmt"
	"testing"

	"barnabas/core/controller"
)

// brokersInRacks returns brokers 1, 2, … in these racks. A star marks a broker as Away.
func brokersInRacks(racks ...string) (all []controller.BrokerLoad) {
	for i, rack := range racks {
		away := rack[len(rack)-1] == '*'
		if away {
			rack = rack[:len(rack)-1]
		}
		all = append(all, controller.BrokerLoad{Broker: int32(i + 1), Rack: rack, Away: away})
	}
	return all
}

func TestPlacement(t *testing.T) {
	for _, c := range []struct {
		what, want        string
		racks             []string
		partitions, count int
	}{
		{"round robin", "[[1] [2] [3] [1]]", []string{"a", "a", "a"}, 4, 1},
		{"a failed broker's leaderships are shared evenly", "[[1 2 3] [2 3 1] [3 1 2] [1 3 2] [2 1 3] [3 2 1]]", []string{"a", "a", "a"}, 6, 3},
		{"one replica per rack", "[[1 3] [2 4] [3 1] [4 2]]", []string{"a", "a", "b", "b"}, 4, 2},
		{"more replicas than racks", "[[1 3 2] [2 3 1] [3 1 2]]", []string{"a", "a", "b"}, 3, 3},
		{"an unavailable broker never leads, and is chosen last", "[[1 2] [2 1] [1 2]]", []string{"a", "a", "a*"}, 3, 2},
		{"an unavailable broker is chosen if it is alone in its rack", "[[1 3] [2 3]]", []string{"a", "a", "b*"}, 2, 2},
		{"too few brokers", "[[]]", []string{"a", "b"}, 1, 3},
		{"all brokers unavailable", "[[]]", []string{"a*", "b*"}, 1, 1},
	} {
		placement, got := controller.NewPlacement(brokersInRacks(c.racks...), nil), [][]int32{}
		for range c.partitions {
			got = append(got, placement.Assign(c.count))
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, want %s", c.what, got, c.want)
		}
	}
}

// Single-partition topics get their leaders round robin, and added partitions go to the least
// loaded brokers.
func TestNewPartitionsGoWhereThereAreFewest(t *testing.T) {
	r := newHarness(t, 3)
	leads := make(map[int32]int)
	for i := range 6 {
		name := fmt.Sprint("t", i)
		r.create(topic(name, 1, 2))
		leads[r.partition(name, 0).Leader]++
	}
	if fmt.Sprint(leads) != "map[1:2 2:2 3:2]" {
		t.Errorf("leader counts: got %v", leads)
	}
}
