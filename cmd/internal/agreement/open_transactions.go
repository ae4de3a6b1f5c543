package agreement

import (
	"fmt"
	"maps"
	"slices"
)

// compareOpenTransactions finds a replica that lacks a marker, and would stall read_committed
// consumers although it has the same records.
func (c *comparison) compareOpenTransactions(b bounds) error {
	open, producers := make(map[int64]uint64), make(map[int64]int64) // by first offset
	// The leader gets each marker first, so it is asked last: what is open there is open everywhere.
	for _, broker := range slices.Backward(c.brokers) {
		transactions, err := c.source.openTransactions(broker)
		if err != nil {
			return err
		}
		for first, producer := range transactions {
			open[first] |= c.bit(broker)
			producers[first] = producer
		}
	}
	current, err := c.source.bounds()
	if err != nil {
		return err
	}
	isTrimmed := make(map[int64]bool) // by producer; replicas may then know different first offsets
	leader, all := c.bit(c.brokers[0]), uint64(1)<<len(c.brokers)-1
	for _, first := range slices.Sorted(maps.Keys(open)) {
		if current.start > 0 && first <= current.start {
			isTrimmed[producers[first]] = true
		}
		if isTrimmed[producers[first]] || first >= b.end || open[first] == all {
			continue
		}
		if first < b.stable || open[first]&leader != 0 {
			return c.split(first, open[first], fmt.Sprintf("open transaction of producer %d", producers[first]), "no open transaction")
		}
	}
	return nil
}
