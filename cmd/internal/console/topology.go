package console

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// topology is a sample of the cluster's metadata, and of which brokers respond.
type topology struct {
	clusterID  string
	brokers    []*broker // sorted by ID
	topics     []*topic  // sorted by name
	partitions int
	source     *broker // the broker that returned the metadata
	at         time.Time
	refresh    time.Duration

	adding map[partitionID]int // how many replicas a reassignment is adding

	err error // why no broker responded; the other fields are then those of the last sample
}

type broker struct {
	ID       int32  `json:"id"`
	Address  string `json:"address"` // "" if it was fenced before the first sample
	Rack     string `json:"rack"`
	IsFenced bool   `json:"fenced"` // has replicas, but is not in the metadata's list of brokers
	Error    string `json:"error"`  // why it is unreachable
}

type topic struct {
	name       string
	id         [16]byte
	isInternal bool
	partitions []partition // sorted by index
}

type partition = kmsg.MetadataResponseTopicPartition

type partitionID struct {
	topic string
	index int32
}

func (p partitionID) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

func (p partitionID) compare(other partitionID) int {
	return cmp.Or(cmp.Compare(p.topic, other.topic), cmp.Compare(p.index, other.index))
}

// broker returns nil for an unknown ID, as topic and partition do.
func (t *topology) broker(id int32) *broker {
	if i, found := slices.BinarySearchFunc(t.brokers, id, func(b *broker, id int32) int { return cmp.Compare(b.ID, id) }); found {
		return t.brokers[i]
	}
	return nil
}

func (t *topology) topic(name string) *topic {
	if i, found := slices.BinarySearchFunc(t.topics, name, func(x *topic, name string) int { return cmp.Compare(x.name, name) }); found {
		return t.topics[i]
	}
	return nil
}

func (t *topology) partition(id partitionID) *partition {
	if x := t.topic(id.topic); x != nil && id.index >= 0 && int(id.index) < len(x.partitions) {
		return &x.partitions[id.index]
	}
	return nil
}

// leader returns nil if the partition is unknown or offline.
func (t *topology) leader(id partitionID) *broker {
	if p := t.partition(id); p != nil {
		return t.broker(p.Leader)
	}
	return nil
}

// isDown reports whether a broker is unknown, fenced or unreachable. The metadata still names a dead
// broker as a leader and an ISR member until a controller fences it, which needs a quorum.
func (t *topology) isDown(id int32) bool {
	b := t.broker(id)
	return b == nil || b.Error != ""
}

// availability returns a partition's leader, or -1 if that is down, and how many of its in-sync
// replicas are up.
func (t *topology) availability(p *partition) (leader int32, inSync int) {
	for _, id := range p.ISR {
		if !t.isDown(id) {
			inSync++
		}
	}
	if t.isDown(p.Leader) {
		return -1, inSync
	}
	return p.Leader, inSync
}

// replicationFactor returns the number of a partition's replicas, without those that are being added.
func (t *topology) replicationFactor(x *topic, p *partition) int {
	return len(p.Replicas) - t.adding[partitionID{x.name, p.Partition}]
}

func (x *topic) partitionIDs() []partitionID {
	ids := make([]partitionID, len(x.partitions))
	for i := range ids {
		ids[i] = partitionID{x.name, x.partitions[i].Partition}
	}
	return ids
}

// requireTopic returns a topic, or asks the cluster why it is not listed.
func (c *console) requireTopic(t *topology, name string) (*topic, error) {
	if x := t.topic(name); x != nil {
		return x, nil
	}
	var reason error = kerr.UnknownTopicOrPartition
	request := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &name}}}
	if m, err := send[*kmsg.MetadataResponse](c, t.source, request); err == nil && len(m.Topics) == 1 {
		if reason = kerr.ErrorForCode(m.Topics[0].ErrorCode); reason == nil { // created since the sample
			c.topology.expire()
			return nil, statusError{http.StatusNotFound, fmt.Errorf("topic %q is new; waiting for its metadata", name)}
		}
	}
	return nil, statusError{http.StatusNotFound, client.TopicError(name, reason, "")}
}

const (
	// probeTimeout is how long a broker may take to respond before it is shown as unreachable.
	probeTimeout = 3 * time.Second
	// metadataPace is the number of partitions whose metadata is requested per interval.
	metadataPace = 2000
)

func (c *console) loadTopology(previous *topology) (*topology, time.Duration) {
	if previous == nil {
		previous = &topology{}
	}
	probes := make(map[string]error)
	var t *topology
	m, source, err := c.fetchMetadata(previous, probes)
	if err != nil {
		t = previous.unreachable(err, probes)
	} else {
		t = newTopology(m, previous)
		c.probe(t.addresses(), probes)
		t.markUnreachable(probes)
		t.adding = c.countAddingReplicas(m, source)
		t.source = &broker{ID: -1, Address: source} // a bootstrap address may not be an advertised one
		if i := slices.IndexFunc(t.brokers, func(b *broker) bool { return b.Address == source }); i >= 0 {
			t.source = t.brokers[i]
		}
	}
	c.brokers.setProbes(probes)
	t.refresh = c.pace(t.partitions+len(t.topics), metadataPace)
	if previous.brokers != nil {
		c.events.addTopologyChanges(previous, t)
	}
	return t, t.refresh
}

// fetchMetadata asks a broker that responds to a probe. It prefers the previous source, because
// another broker may have older metadata. The bootstrap servers are the last resort.
func (c *console) fetchMetadata(previous *topology, probes map[string]error) (*kmsg.MetadataResponse, string, error) {
	known, bootstrap := previous.addresses(), c.options.Cluster.Addresses()
	if previous.source != nil {
		known = slices.Insert(known, 0, previous.source.Address)
	}
	for _, addresses := range [][]string{known, bootstrap} {
		c.probe(addresses, probes)
		for _, address := range addresses {
			if probes[address] != nil {
				continue
			}
			response, err := c.brokers.request(address, kmsg.NewPtrMetadataRequest(), requestTimeout)
			if probes[address] = err; err == nil {
				return response.(*kmsg.MetadataResponse), address, nil
			}
		}
	}
	return nil, "", c.explainUnreachable(bootstrap[0], probes[bootstrap[0]])
}

// countAddingReplicas tells unfinished copies from missing replicas, which the metadata does not. If
// the request fails, they all count as missing.
func (c *console) countAddingReplicas(m *kmsg.MetadataResponse, address string) map[partitionID]int {
	isShort := func(p partition) bool { return len(p.ISR) < len(p.Replicas) }
	if !slices.ContainsFunc(m.Topics, func(x kmsg.MetadataResponseTopic) bool { return slices.ContainsFunc(x.Partitions, isShort) }) {
		return nil
	}
	response, err := c.brokers.request(address, kmsg.NewPtrListPartitionReassignmentsRequest(), probeTimeout)
	if err != nil {
		return nil
	}
	adding := make(map[partitionID]int)
	for _, x := range response.(*kmsg.ListPartitionReassignmentsResponse).Topics {
		for _, p := range x.Partitions {
			adding[partitionID{x.Topic, p.Partition}] = len(p.AddingReplicas)
		}
	}
	return adding
}

// probe adds to results whether each address that is not in it yet responds.
func (c *console) probe(addresses []string, results map[string]error) {
	var mu sync.Mutex
	var probes []func()
	for _, address := range addresses {
		if _, isProbed := results[address]; isProbed {
			continue
		}
		results[address] = nil
		probes = append(probes, func() {
			_, err := c.brokers.request(address, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}, probeTimeout)
			mu.Lock()
			defer mu.Unlock()
			results[address] = err
		})
	}
	concurrently(probes...)
}

// explainUnreachable diagnoses a failed connection as the other commands do, which recognize a
// mismatch of TLS or SASL.
func (c *console) explainUnreachable(address string, err error) error {
	var dial *net.OpError
	var timeout interface{ Timeout() bool }
	isDown := errors.As(err, &dial) && dial.Op == "dial" || errors.As(err, &timeout) && timeout.Timeout()
	if !isDown && c.brokers.ctx.Err() == nil {
		conn, diagnosis := c.options.Cluster.ConnectTo(address)
		if diagnosis == nil {
			_, diagnosis = conn.Metadata(nil)
			conn.Close()
		}
		if diagnosis != nil {
			return diagnosis
		}
	}
	return fmt.Errorf("cannot reach the cluster at %s: %s", address, client.DescribeNetError(err))
}

func newTopology(m *kmsg.MetadataResponse, previous *topology) *topology {
	t := &topology{clusterID: client.StringOrEmpty(m.ClusterID), at: time.Now()}
	brokers := make(map[int32]*broker)
	for _, b := range m.Brokers {
		address := net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port)))
		brokers[b.NodeID] = &broker{ID: b.NodeID, Address: address, Rack: client.StringOrEmpty(b.Rack)}
	}
	for _, x := range m.Topics {
		slices.SortFunc(x.Partitions, func(a, b partition) int { return cmp.Compare(a.Partition, b.Partition) })
		t.topics = append(t.topics, &topic{client.StringOrEmpty(x.Topic), x.TopicID, x.IsInternal, x.Partitions})
		t.partitions += len(x.Partitions)
		for i := range x.Partitions {
			for _, id := range x.Partitions[i].Replicas {
				if brokers[id] == nil {
					brokers[id] = &broker{ID: id, IsFenced: true, Error: "fenced"}
				}
			}
		}
	}
	for _, old := range previous.brokers {
		if b := brokers[old.ID]; b != nil && b.IsFenced {
			b.Address, b.Rack = old.Address, old.Rack
		}
	}
	t.brokers = slices.SortedFunc(maps.Values(brokers), func(a, b *broker) int { return cmp.Compare(a.ID, b.ID) })
	slices.SortFunc(t.topics, func(a, b *topic) int { return cmp.Compare(a.name, b.name) })
	return t
}

// addresses returns those of the unfenced brokers.
func (t *topology) addresses() (all []string) {
	for _, b := range t.brokers {
		if !b.IsFenced {
			all = append(all, b.Address)
		}
	}
	return all
}

func (t *topology) markUnreachable(probes map[string]error) {
	for _, b := range t.brokers {
		if err := probes[b.Address]; err != nil && !b.IsFenced {
			b.Error = client.DescribeNetError(err)
		}
	}
}

// unreachable returns a copy of the topology in which no broker responds.
func (t *topology) unreachable(err error, probes map[string]error) *topology {
	stale := *t
	stale.err, stale.source, stale.brokers = err, nil, nil
	for _, b := range t.brokers {
		stale.brokers = append(stale.brokers, new(*b))
	}
	stale.markUnreachable(probes)
	return &stale
}
