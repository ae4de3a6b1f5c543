package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// clusterSnapshot is the input of planning and validating a reassignment. The zero value of each
// fact that a broker may fail to report means "unknown".
type clusterSnapshot struct {
	brokers map[int32]*brokerSnapshot       // includes every broker that has a replica
	topics  map[string][]*partitionSnapshot // by partition index
	sizes   replicaSizes                    // of the brokers with hasSizes
	minISR  map[string]int                  // by topic; see describeMinISR

	hasDefaultMinISR map[string]bool // by topic
}

type brokerSnapshot struct {
	host, rack            string
	isRegistered          bool // its rack is known
	isLive, isCordoned    bool
	hasSizes              bool // it has reported the sizes of its replicas
	totalBytes, freeBytes int64
	journal               *journalConfig
}

// journalConfig limits the size of a broker's journal. It is zero for Kafka, which has none.
type journalConfig struct{ maxBytes, segmentBytes int64 }

// unknownJournal is assumed for a broker that does not report its configs.
var unknownJournal = journalConfig{maxBytes: math.MaxInt64, segmentBytes: 16 << 20}

type partitionSnapshot struct {
	topicPartition
	replicas  []int32 // without those that a running reassignment adds
	target    []int32 // of the running reassignment, or else the replicas
	isRunning bool
	isr       []int32 // empty if there is no leader
}

func (p *partitionSnapshot) String() string { return fmt.Sprintf("%s[%d]", p.topic, p.index) }

// partition returns nil if the partition does not exist.
func (c *clusterSnapshot) partition(topic string, index int32) *partitionSnapshot {
	if int(index) >= len(c.topics[topic]) {
		return nil
	}
	return c.topics[topic][index]
}

// partitions returns all partitions in order.
func (c *clusterSnapshot) partitions() (all []*partitionSnapshot) {
	for _, topic := range slices.Sorted(maps.Keys(c.topics)) {
		all = append(all, c.topics[topic]...)
	}
	return all
}

// size returns the bytes that a new replica copies. Only an in-sync replica can tell.
func (c *clusterSnapshot) size(p *partitionSnapshot) (bytes int64, isKnown bool) {
	isKnown = slices.ContainsFunc(p.isr, func(id int32) bool { return c.brokers[id].hasSizes })
	return max(c.sizes.largest(p.topic, p.index), 0), isKnown
}

// missingBytes returns what the broker has yet to copy in order to be in sync.
func (c *clusterSnapshot) missingBytes(p *partitionSnapshot, broker int32) int64 {
	if slices.Contains(p.isr, broker) {
		return 0
	}
	size, _ := c.size(p)
	return size - c.sizes[p.topic][p.index][broker]
}

// describeCluster returns a snapshot without minISR. What a broker fails to report stays unknown.
func describeCluster(s *client.Session) (*clusterSnapshot, error) {
	c, err := describeAssignments(s)
	if err != nil {
		return nil, err
	}
	c.describeOfflineBrokers(s)
	c.describeDisks(s)
	c.describeJournals(s)
	return c, s.Ctx.Err()
}

// describeAssignments returns a snapshot with only the partitions and the live brokers' racks.
func describeAssignments(s *client.Session) (c *clusterSnapshot, err error) {
	err = s.OnAnyBroker(func(ctx context.Context, broker kmsg.Requestor) error {
		// Metadata lists the old and the new replicas of a running reassignment without telling
		// them apart. The lists before and after it, from the same broker, cover both a
		// reassignment that ends and one that starts between the requests.
		earlier, err := requestReassignments(ctx, broker)
		if err != nil {
			return err
		}
		metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, broker)
		if err != nil {
			return err
		}
		later, err := requestReassignments(ctx, broker)
		if err != nil {
			return err
		}
		c, err = newClusterSnapshot(metadata, earlier, later)
		return err
	})
	return c, client.BrokerError(err, "")
}

func newClusterSnapshot(metadata *kmsg.MetadataResponse, earlier, later reassignments) (*clusterSnapshot, error) {
	c := &clusterSnapshot{brokers: make(map[int32]*brokerSnapshot), topics: make(map[string][]*partitionSnapshot)}
	for _, b := range metadata.Brokers {
		c.brokers[b.NodeID] = &brokerSnapshot{host: b.Host, rack: client.StringOrEmpty(b.Rack), isRegistered: true, isLive: true}
	}
	for _, t := range metadata.Topics {
		topic := client.StringOrEmpty(t.Topic)
		if err := kerr.ErrorForCode(t.ErrorCode); err != nil {
			return nil, client.TopicError(topic, err, "")
		}
		slices.SortFunc(t.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int {
			return cmp.Compare(a.Partition, b.Partition)
		})
		for _, x := range t.Partitions {
			p := &partitionSnapshot{topicPartition: topicPartition{topic, x.Partition}, replicas: x.Replicas, target: x.Replicas}
			if x.Leader >= 0 {
				p.isr = x.ISR
			}
			if m := cmp.Or(later.find(topic, p.index), earlier.find(topic, p.index)); m != nil {
				p.replicas, p.target, p.isRunning = m.Replicas, m.NewReplicas, true
			}
			for _, id := range slices.Concat(p.replicas, p.target, p.isr) {
				if c.brokers[id] == nil {
					c.brokers[id] = &brokerSnapshot{}
				}
			}
			c.topics[topic] = append(c.topics[topic], p)
		}
	}
	return c, nil
}

// describeOfflineBrokers adds the registered brokers that Metadata omits. Kafka lists them since 4.0.
func (c *clusterSnapshot) describeOfflineBrokers(s *client.Session) {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.IncludeFencedBrokers = true
	response, err := request.RequestWith(s.Ctx, s.Client)
	if err != nil {
		return
	}
	for _, b := range response.Brokers {
		if known := c.brokers[b.NodeID]; known == nil || !known.isLive {
			c.brokers[b.NodeID] = &brokerSnapshot{host: b.Host, rack: client.StringOrEmpty(b.Rack), isRegistered: true}
		}
	}
}

func (c *clusterSnapshot) describeDisks(s *client.Session) {
	ctx, cancel := context.WithTimeout(s.Ctx, client.RequestTimeout)
	defer cancel()
	described, _ := s.Admin.DescribeReachableLogDirs(ctx)
	c.sizes = newReplicaSizes(described)
	for id, dirs := range described {
		if b := c.brokers[id]; b != nil {
			b.setDisk(dirs)
		}
	}
}

// setDisk records a broker's log directories. Kafka may put a replica into any of them, so the one
// with the least free space applies.
func (b *brokerSnapshot) setDisk(dirs kadm.DescribedLogDirs) {
	b.hasSizes = len(dirs) > 0
	for _, d := range dirs {
		b.isCordoned = b.isCordoned || d.IsCordoned
		b.hasSizes = b.hasSizes && d.Err == nil
		hasSpace := d.Err == nil && d.TotalBytes > 0 && d.UsableBytes >= 0
		if hasSpace && (b.totalBytes == 0 || d.UsableBytes < b.freeBytes) {
			b.totalBytes, b.freeBytes = d.TotalBytes, d.UsableBytes
		}
	}
}

func (c *clusterSnapshot) describeJournals(s *client.Session) {
	const maxBytes, segmentBytes = "journal.max.bytes", "journal.segment.bytes"
	for id, b := range c.brokers {
		if !b.hasSizes {
			continue
		}
		name := fmt.Sprint(id)
		values, isKnown := describeNumbers(s, kmsg.ConfigResourceTypeBroker, []string{name}, maxBytes, segmentBytes)[name]
		if isKnown {
			b.journal = &journalConfig{values[maxBytes], values[segmentBytes]}
		}
	}
}

// describeMinISR sets minISR for the topics of a plan.
func (c *clusterSnapshot) describeMinISR(s *client.Session, plan *reassignmentPlan) {
	const key = "min.insync.replicas"
	var topics []string
	for _, m := range plan.partitions {
		topics = append(topics, m.Topic)
	}
	c.minISR, c.hasDefaultMinISR = make(map[string]int), make(map[string]bool)
	visitConfigs(s, kmsg.ConfigResourceTypeTopic, slices.Compact(topics), []string{key},
		func(topic string, configs []kmsg.DescribeConfigsResponseResourceConfig) {
			for _, config := range configs {
				c.minISR[topic], _ = strconv.Atoi(client.StringOrEmpty(config.Value))
				c.hasDefaultMinISR[topic] = config.Source == kmsg.ConfigSourceDefaultConfig
			}
		})
}

// minISRAt returns the min.insync.replicas that a topic has with that many replicas, or 0 if it is
// unknown.
func (c *clusterSnapshot) minISRAt(topic string, replicas int) int {
	if c.hasDefaultMinISR[topic] && replicas < recommendedReplicas {
		return 1
	}
	return c.minISR[topic]
}

// describeNumbers returns numeric configs by resource and key. It omits the resources that fail.
func describeNumbers(s *client.Session, kind kmsg.ConfigResourceType, names []string, keys ...string) map[string]map[string]int64 {
	found := make(map[string]map[string]int64)
	visitConfigs(s, kind, names, keys, func(name string, configs []kmsg.DescribeConfigsResponseResourceConfig) {
		found[name] = make(map[string]int64)
		for _, config := range configs {
			found[name][config.Name], _ = strconv.ParseInt(client.StringOrEmpty(config.Value), 10, 64)
		}
	})
	return found
}

// visitConfigs calls visit for each of the resources that can be described.
func visitConfigs(s *client.Session, kind kmsg.ConfigResourceType, names, keys []string,
	visit func(name string, configs []kmsg.DescribeConfigsResponseResourceConfig),
) {
	for part := range slices.Chunk(names, maxResourcesPerRequest) {
		request := kmsg.NewPtrDescribeConfigsRequest()
		for _, name := range part {
			request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
				ResourceType: kind, ResourceName: name, ConfigNames: keys,
			})
		}
		response, err := request.RequestWith(s.Ctx, s.Client)
		if err != nil {
			break
		}
		for _, row := range response.Resources {
			if row.ErrorCode == 0 {
				visit(row.ResourceName, row.Configs)
			}
		}
	}
}
