package console

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
)

type clusterView struct {
	ID       string         `json:"id"`
	Error    string         `json:"error"` // no broker responds, so the rest is the last known state
	Brokers  []*brokerView  `json:"brokers"`
	Quorum   *quorum        `json:"quorum"`
	Topics   []topicSummary `json:"topics"`
	Rate     *float64       `json:"rate"`
	Rates    []point        `json:"rates"`
	Events   []event        `json:"events"`
	CanFault bool           `json:"can_fault"`
	Storage  *storageHealth `json:"storage"`
	Problems []problem      `json:"problems"`
	Demo     *DemoCounts    `json:"demo,omitempty"`
}

type brokerView struct {
	broker
	Leaders  int      `json:"leaders"`
	Replicas int      `json:"replicas"`
	InSync   int      `json:"in_sync"`
	Disk     *diskUse `json:"disk"`
	Faults   []string `json:"faults"`
}

type topicSummary struct {
	Name            string     `json:"name"`
	IsInternal      bool       `json:"internal"`
	Partitions      int        `json:"partitions"`
	Replicas        int        `json:"replicas"`         // of the partition with the fewest
	Offline         int        `json:"offline"`          // without a leader that responds
	UnderReplicated int        `json:"under_replicated"` // without the offline ones
	Rate            *float64   `json:"rate"`
	Bytes           *int64     `json:"bytes"`
	Trend           []float32  `json:"trend,omitempty"`
	Cells           [][3]int32 `json:"cells,omitempty"` // availability, and the replica count
}

const recentEvents = 30

func (c *console) clusterView(*http.Request) (view, error) {
	t := c.topology.get()
	faults := c.activeFaults()
	if t.err != nil && len(t.brokers)+len(faults) == 0 {
		return view{}, t.err
	}
	v := clusterView{ID: t.clusterID, CanFault: c.options.Faults != nil}
	if t.err != nil {
		v.Error = t.err.Error()
	}
	var d *disks
	var s *throughput
	var reported *brokerConditions
	concurrently(func() { v.Quorum = c.quorum.get() }, func() { d = c.disks.get() }, func() { s = c.throughput.get() },
		func() { v.Storage = c.storage.get() }, func() { reported = c.conditions.get() })
	if c.options.Demo != nil {
		v.Demo = new(c.options.Demo.Counts())
	}
	v.Rate, v.Rates, v.Events = s.total, c.rateHistory.points(""), c.events.latest(recentEvents)
	v.Brokers, v.Topics = summarizeBrokers(t, d, faults), summarizeTopics(t, d, s)
	for i, x := range t.topics {
		v.Topics[i].Cells = make([][3]int32, len(x.partitions))
		for k := range x.partitions {
			p := &x.partitions[k]
			leader, inSync := t.availability(p)
			v.Topics[i].Cells[k] = [3]int32{leader, int32(inSync), int32(max(inSync, t.replicationFactor(x, p)))}
		}
	}
	v.Problems = v.findProblems(reported)
	var w warnings
	if !slices.ContainsFunc(t.brokers, func(b *broker) bool { return b.Error != "" }) { // otherwise that is the reason
		w.add(slices.Concat(d.warnings, s.warnings)...)
	}
	return view{v, w, t.refresh}, nil
}

// summarizeBrokers includes the brokers of this process that the metadata lacks, so that a killed
// one can be restarted.
func summarizeBrokers(t *topology, d *disks, faults map[int32][]string) []*brokerView {
	byID := make(map[int32]*brokerView)
	for id := range faults {
		byID[id] = &brokerView{broker: broker{ID: id, IsFenced: t.err == nil, Error: "not in the metadata"}}
	}
	for _, b := range t.brokers {
		byID[b.ID] = &brokerView{broker: *b, Disk: d.brokers[b.ID]}
	}
	for _, x := range t.topics {
		for i := range x.partitions {
			p := &x.partitions[i]
			for _, id := range p.Replicas {
				b := byID[id]
				if b.Replicas++; b.Error != "" {
					continue
				}
				if id == p.Leader {
					b.Leaders++
				}
				if slices.Contains(p.ISR, id) {
					b.InSync++
				}
			}
		}
	}
	for id, b := range byID {
		b.Faults = faults[id]
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b *brokerView) int { return cmp.Compare(a.ID, b.ID) })
}

func summarizeTopics(t *topology, d *disks, s *throughput) []topicSummary {
	all := make([]topicSummary, len(t.topics))
	for i, x := range t.topics {
		all[i] = topicSummary{
			Name: x.name, IsInternal: x.isInternal, Partitions: len(x.partitions),
			Rate: lookup(s.rates, x.name), Bytes: lookup(d.topics, x.name),
		}
		for k := range x.partitions {
			p := &x.partitions[k]
			if k == 0 || len(p.Replicas) < all[i].Replicas {
				all[i].Replicas = len(p.Replicas)
			}
			if leader, inSync := t.availability(p); leader < 0 {
				all[i].Offline++
			} else if inSync < t.replicationFactor(x, p) {
				all[i].UnderReplicated++
			}
		}
	}
	return all
}

// lookup returns nil, which is null in JSON, for a missing key.
func lookup[V any](m map[string]V, key string) *V {
	if value, found := m[key]; found {
		return &value
	}
	return nil
}

func (c *console) topicsView(t *topology, _ url.Values) (view, error) {
	var d *disks
	var s *throughput
	concurrently(func() { d = c.disks.get() }, func() { s = c.throughput.get() })
	topics := summarizeTopics(t, d, s)
	for i := range topics {
		topics[i].Trend = c.rateHistory.trend(topics[i].Name)
	}
	w := d.warnings
	w.add(s.warnings...)
	return view{map[string]any{"topics": topics}, w, t.refresh}, nil
}
