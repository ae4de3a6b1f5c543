package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"barnabas/core/controller"
)

func sized(bytes int64, replicas ...int32) *sizedPartition {
	return &sizedPartition{bytes: bytes, before: replicas, replicationFactor: len(replicas)}
}

// newBalancer has brokers 0, 1 and so on, with one letter of racks each.
func newBalancer(racks string, room int64, partitions []*sizedPartition) byteBalancer {
	b := byteBalancer{make(map[int32]*sizedBroker)}
	for id, rack := range racks {
		x := &sizedBroker{BrokerLoad: controller.BrokerLoad{Broker: int32(id), Rack: string(rack)}, room: room, totalBytes: 1 << 20}
		for _, p := range partitions {
			if slices.Contains(p.before, x.Broker) {
				x.account(p, 1)
			}
		}
		b.brokers[x.Broker] = x
	}
	return b
}

func TestBalanceBytes(t *testing.T) {
	type list = []*sizedPartition
	for _, c := range []struct {
		name, racks string
		room        int64
		partitions  list
		want        string
	}{
		{"skewed", "aaa", 99, list{sized(10, 0), sized(10, 0), sized(10, 0), sized(0, 1)}, "[1][2][0][1]"},
		{"one large move", "aa", 99, list{sized(10, 0), sized(10, 0), sized(20, 0)}, "[0][0][1]"},
		{"within the tolerance", "aa", 99, list{sized(100, 0), sized(5, 0), sized(96, 1)}, "[0][0][1]"},
		{"one huge partition", "aa", 9999, list{sized(5000, 0), sized(1, 0)}, "[0][0]"},
		{"little room", "aa", 15, list{sized(10, 0), sized(10, 0), sized(20, 0)}, "[1][0][0]"},
		{"racks", "aab", 99, list{sized(10, 2, 0), sized(10, 2, 0)}, "[2 1][2 0]"},
		{"drain", "aa", 99, list{sized(10, 7), sized(20, 7), sized(10, 7)}, "[1][0][1]"},
		{"drain of empty partitions", "aa", 99, list{sized(5, 0), sized(0, 7), sized(0, 7)}, "[0][1][0]"},
		{"drain without room, for validation to reject", "aa", 9, list{sized(10, 7)}, "[0]"},
	} {
		newBalancer(c.racks, c.room, c.partitions).balance(c.partitions)
		got := ""
		for _, p := range c.partitions {
			got += fmt.Sprint(p.after)
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestBalanceBytesKeepsItsConstraints(t *testing.T) {
	const racks, away = "aabbcc", 1
	rackCount := func(ids []int32) int {
		found := make(map[byte]bool)
		for _, id := range ids {
			found[racks[id]] = true
		}
		return len(found)
	}
	moves := 0
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		var partitions []*sizedPartition
		for range 1 + r.IntN(60) {
			p := sized(r.Int64N(1 << r.IntN(12)))
			for _, id := range r.Perm(5)[:1+r.IntN(3)] {
				p.before = append(p.before, int32(id))
			}
			p.replicationFactor = max(1, len(p.before)-r.IntN(2))
			partitions = append(partitions, p)
		}
		room := r.Int64N(3000)
		b := newBalancer(racks, room, partitions)
		b.brokers[away].Away = true
		b.balance(partitions)
		copied := make(map[int32]int64)
		for _, p := range partitions {
			distinct := len(slices.Compact(slices.Sorted(slices.Values(p.after))))
			if distinct != p.replicationFactor || rackCount(p.before)-rackCount(p.after) > len(p.before)-len(p.after) {
				t.Errorf("seed %d: %+v lacks a replica or a rack", seed, p)
			}
			for _, id := range without(p.after, p.before) {
				moves++
				copied[id] += p.bytes
				if id == away || copied[id] > room {
					t.Errorf("seed %d: broker %d gets %d bytes, with room for %d", seed, id, copied[id], room)
				}
			}
		}
	}
	if moves < 300 {
		t.Errorf("moves: got %d, want at least 300", moves)
	}
}
