package topicrestore

import (
	"context"
	"slices"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cluster"
)

const ignoreSpaceUsage = "write even if a broker seems to lack the disk space"

// checkSpace returns an error if a broker lacks room for these bytes in each partition of the topic.
// Any broker may get a partition that does not exist yet, so each must fit a share of the largest ones.
func (t *target) checkSpace(ctx context.Context, l layout, replicas int16, bytes []int64, logf func(string, ...any)) error {
	metadata, err := t.session.Admin.BrokerMetadata(ctx)
	if err != nil {
		return err
	}
	hosts, incoming := map[int32]string{}, map[int32]int64{}
	existing := min(len(l.assignments), len(bytes))
	for i, ids := range l.assignments[:existing] {
		for _, id := range ids {
			incoming[id] += bytes[i]
		}
	}
	unplaced, brokers := slices.Sorted(slices.Values(bytes[existing:])), len(metadata.Brokers)
	for _, b := range metadata.Brokers {
		hosts[b.NodeID] = b.Host
		share := min((len(unplaced)*int(replicas)+brokers-1)/brokers, len(unplaced))
		for _, size := range unplaced[len(unplaced)-share:] {
			incoming[b.NodeID] += size
		}
	}
	for id, size := range incoming {
		if size == 0 {
			delete(incoming, id)
		}
	}
	if len(incoming) == 0 {
		return nil
	}
	unknown, err := cluster.CheckSpace(t.session, hosts, incoming)
	if err != nil {
		return permanentf("%w; free some space, or add --ignore-space", err)
	}
	if len(unknown) > 0 {
		logf("warning: cannot check the free space of broker %s, which must be up, and needs Describe on the cluster", cli.JoinIDs(unknown))
	}
	return nil
}
