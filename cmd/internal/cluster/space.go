package cluster

import (
	"fmt"
	"maps"
	"slices"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// CheckSpace returns an error if a broker lacks room for the bytes that it is about to receive, by the
// rule that applies to reassignments. It also returns the brokers that did not report their free space.
func CheckSpace(s *client.Session, hosts map[int32]string, incoming map[int32]int64) (unknown []int32, err error) {
	c := &clusterSnapshot{brokers: make(map[int32]*brokerSnapshot)}
	for id := range incoming {
		c.brokers[id] = &brokerSnapshot{host: hosts[id]}
	}
	c.describeDisks(s)
	c.describeJournals(s)
	for _, id := range slices.Sorted(maps.Keys(incoming)) {
		b, needed := c.brokers[id], int64(0)
		if b.totalBytes == 0 {
			unknown = append(unknown, id)
			continue
		}
		for peerID, peer := range c.brokers {
			if b.sharesDiskWith(peer) {
				needed += peer.spaceFor(incoming[peerID])
			}
		}
		if needed > b.usableBytes() {
			return nil, fmt.Errorf("the disk of broker %d needs %s to store %s through its journal, and may fill %s (%d%% of its free space)",
				id, cli.FormatBytes(needed), cli.FormatBytes(incoming[id]), cli.FormatBytes(b.usableBytes()), usableSpacePercent)
		}
	}
	return unknown, nil
}
