package cluster

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/protocol"
)

// blockage is a state in which a broker waits or rejects requests to protect data. The broker
// supplies all texts, so that a new state needs no new client.
type blockage struct {
	State     string     `json:"state"`
	Cause     string     `json:"cause"`
	Remedy    string     `json:"remedy"`
	Topic     string     `json:"topic,omitempty"`
	Partition int32      `json:"partition"` // -1 for the whole broker
	Loss      *lossRange `json:"loss,omitempty"`
}

// lossRange is what "cluster accept-loss" would give up. End is exclusive.
type lossRange struct {
	Base       int64 `json:"start"`
	End        int64 `json:"end"`
	IsDiverged bool  `json:"-"`
}

func newBlockage(row protocol.DescribeLogDirsBlocked) blockage {
	if row.Topic == "" {
		row.Partition = -1
	}
	return blockage{row.State, row.Cause, row.Remedy, row.Topic, row.Partition, (*lossRange)(row.Loss)}
}

// blockageGroup is the blockages that have one cause.
type blockageGroup struct {
	blockage
	brokers    []int32
	partitions []string // at most one more than maxListedPartitions
}

func (v *clusterStatus) groupBlockages() (groups []*blockageGroup) {
	byCause := make(map[string]*blockageGroup)
	for _, m := range v.brokers {
		for _, x := range m.Blocked {
			g := byCause[x.Cause]
			if g == nil {
				g = &blockageGroup{blockage: x}
				byCause[x.Cause], groups = g, append(groups, g)
			}
			g.brokers = slices.Compact(append(g.brokers, m.Broker))
			name := fmt.Sprintf("%s[%d]", cli.SafeName(x.Topic), x.Partition)
			if x.Topic != "" && len(g.partitions) <= maxListedPartitions && !slices.Contains(g.partitions, name) {
				g.partitions = append(g.partitions, name)
			}
		}
	}
	return groups
}

// writeBlocked names each cause once, with the way out.
func (v *clusterStatus) writeBlocked(b *strings.Builder) {
	for _, g := range v.groupBlockages() {
		fmt.Fprintf(b, "blocked (%s) on broker %s: %s\n  way out: %s\n",
			cli.SafeName(g.State), cli.JoinIDs(g.brokers), cli.EscapeControls(g.Cause), cli.EscapeControls(g.Remedy))
		if len(g.partitions) > maxListedPartitions {
			g.partitions[maxListedPartitions] = "and more"
		}
		if len(g.partitions) > 0 {
			fmt.Fprintf(b, "  partitions: %s\n", strings.Join(g.partitions, " "))
		}
	}
}
