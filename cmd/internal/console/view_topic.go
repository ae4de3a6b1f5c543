package console

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"time"
)

// topicDetail is a sample of one topic's partitions.
type topicDetail struct {
	Partitions []partitionView `json:"partitions"`
	Rates      []point         `json:"rates"`
	ByteRates  []point         `json:"byte_rates"`

	id          [16]byte
	ends, sizes counters            // sizes are the leaders'
	positions   map[replicaID]int64 // the offset that each replica was last seen to have reached
	warnings    warnings
	refresh     time.Duration
}

type replicaID struct{ partition, broker int32 }

// partitionView has -1 for what is unknown.
type partitionView struct {
	Partition   int32         `json:"partition"`
	Leader      int32         `json:"leader"`
	LeaderEpoch int32         `json:"leader_epoch"`
	Replicas    []replicaView `json:"replicas"`
	Start       int64         `json:"start"`
	End         int64         `json:"end"`
	LastStable  int64         `json:"last_stable"`
	Blocker     *blocker      `json:"blocker,omitempty"` // the transaction that holds LastStable
	Bytes       int64         `json:"bytes"`
	Tiered      *tieredView   `json:"tiered,omitempty"`
}

type replicaView struct {
	Broker   int32 `json:"broker"`
	IsInSync bool  `json:"in_sync"`
	IsDown   bool  `json:"down"`
	Lag      int64 `json:"lag"`       // records behind the high watermark
	IsBound  bool  `json:"bound"`     // Lag is an upper bound, from an earlier sample of the replica
	LagBytes int64 `json:"lag_bytes"` // how much smaller than the leader's its log is; 0 if unknown
}

// topicPace is the number of partitions of one topic that are sampled per interval.
const topicPace = 150

func (c *console) topicView(t *topology, query url.Values) (view, error) {
	x, err := c.requireTopic(t, query.Get("name"))
	if err != nil {
		return view{}, err
	}
	d := *c.topicDetails.get(x.name)
	d.Rates, d.ByteRates = c.rateHistory.points(x.name), c.bytesHistory.points(x.name)
	return view{d, d.warnings, d.refresh}, nil
}

func (c *console) loadTopic(name string, previous *topicDetail) (*topicDetail, time.Duration) {
	t := c.topology.get()
	x := cmp.Or(t.topic(name), &topic{name: name})
	if previous == nil || previous.id != x.id || time.Since(previous.ends.at) > maxRateGap {
		previous = &topicDetail{}
	}
	d := &topicDetail{id: x.id, positions: make(map[replicaID]int64), refresh: c.pace(len(x.partitions), topicPace)}
	ids := x.partitionIDs()
	starts := c.listOffsets(t, ids, logStart, &d.warnings)
	d.ends = counters{values: c.listOffsets(t, ids, highWatermark, &d.warnings), at: time.Now()}
	// The last stable offsets are read second, so that only an open transaction keeps one below its end.
	stables := c.listOffsets(t, ids, lastStableOffset, &d.warnings)
	held := maps.Clone(stables)
	maps.DeleteFunc(held, func(id partitionID, stable int64) bool { return stable >= d.ends.values.get(id) })
	blockers := c.findBlockers(t, held, &d.warnings)
	d.sizes = counters{values: make(offsets), at: d.ends.at}
	sizes, tiered := make(map[replicaID]int64), make(map[partitionID]*tieredView)
	c.describeLogDirs(t, x, &d.warnings, func(broker int32, id partitionID, r *logDirReplica) {
		sizes[replicaID{id.index, broker}] = r.Size
		if p := t.partition(id); p != nil && p.Leader == broker {
			d.sizes.values[id], tiered[id] = r.Size, decodeTiered(r)
		}
	})
	for i, id := range ids {
		p := &x.partitions[i]
		row := partitionView{
			Partition: id.index, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Start: starts.get(id),
			End: d.ends.values.get(id), LastStable: stables.get(id), Bytes: d.sizes.values.get(id), Tiered: tiered[id],
			Blocker: blockers[id],
		}
		row.LastStable = min(row.LastStable, row.End)
		for _, b := range p.Replicas {
			r := replicaView{Broker: b, IsInSync: slices.Contains(p.ISR, b), IsDown: t.broker(b).Error != ""}
			if size, found := sizes[replicaID{id.index, b}]; found && !r.IsInSync {
				r.LagBytes = max(row.Bytes-size, 0)
			}
			row.Replicas = append(row.Replicas, r)
		}
		d.Partitions = append(d.Partitions, row)
	}
	c.measureReplicaLag(t, name, d, previous)
	if rate, found := d.ends.ratesSince(previous.ends)[name]; found {
		c.rateHistory.add(name, d.ends.at, rate, true)
	}
	if rate, found := d.sizes.ratesSince(previous.sizes)[name]; found {
		c.bytesHistory.add(name, d.sizes.at, rate, true)
	}
	return d, d.refresh
}

// measureReplicaLag fills in how far each replica is behind the high watermark. An in-sync replica
// is not behind by definition. One that does not respond is at least where it was last seen.
func (c *console) measureReplicaLag(t *topology, topic string, d, previous *topicDetail) {
	lagging := make(map[int32][]int32)
	for _, p := range d.Partitions {
		for _, r := range p.Replicas {
			if !r.IsInSync && !r.IsDown {
				lagging[r.Broker] = append(lagging[r.Broker], p.Partition)
			}
		}
	}
	ends := c.listLogEnds(t, topic, lagging, &d.warnings)
	for _, p := range d.Partitions {
		for i := range p.Replicas {
			r := &p.Replicas[i]
			id := replicaID{p.Partition, r.Broker}
			position, isKnown := ends[id]
			if r.IsInSync && !r.IsDown && p.End >= 0 {
				position, isKnown = p.End, true
			}
			if r.IsBound = !isKnown; r.IsBound {
				position, isKnown = previous.positions[id]
			}
			if r.Lag = -1; isKnown {
				d.positions[id] = position
			}
			if isKnown && p.End >= 0 {
				r.Lag = max(p.End-position, 0)
			}
		}
	}
}
