// Package controller implements the KRaft controller's logic: it turns requests into metadata
// records and responses.
//
// It is a state machine over the image of all records appended to the metadata log, committed or
// not. Request handlers do not change the image. The caller appends the records that they return,
// and applies them with Replay, which happens only on the active controller. A response may be sent
// once its records are committed.
//
// The package has no clock. The caller detects expired broker sessions and calls Fence, and it
// reports which brokers have full disks.
//
// Every change to a partition's leader, ISR or replicas goes through partitionChange, in
// partition_change.go.
package controller

import (
	"fmt"
	"slices"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Options holds the defaults for new topics and the controller's other configuration.
type Options struct {
	NumPartitions     int32
	ReplicationFactor int16 // 0 follows the number of brokers
	// ValidateConfig validates a topic config.
	ValidateConfig func(name, value string) error
	// Config is the static broker configuration, which dynamic configs override.
	Config *config.Settings
	// IsController reports whether a node is a controller, which can have dynamic configs too. If
	// it is nil, only brokers can.
	IsController func(node int32) bool
	// IsCaseInsensitive rejects a topic whose name differs from another's only in case, because the
	// two would share their partition directories.
	IsCaseInsensitive bool
	// Variant is zero for the standard protocol.
	Variant Variant
	// OnComparison may be nil.
	OnComparison ComparisonObserver
}

// The record versions that the controller writes.
const (
	partitionRecordVersion    = 1
	registrationRecordVersion = 3
	partitionChangeVersion    = 1
	partitionChangeELRVersion = 2 // for changes that include eligible leader replicas
	brokerChangeVersion       = 2
)

// leaderRecovering marks a leader that was elected from outside the ISR. In Kafka the leader then
// reports that it has recovered; Barnabas does not require that.
const leaderRecovering int8 = 1

// producerIDBlockSize is the number of producer IDs allocated to a broker at a time, as in Kafka.
const producerIDBlockSize = 1000

// Controller turns requests into metadata records.
type Controller struct {
	image           metadata.Image
	random          env.Random
	options         Options
	impairedBrokers ordered.Map[int32, bool] // see impaired.go
	corruptReplicas map[int32]map[partitionKey]replicaHealth
	awaitedBrokers  ordered.Map[int32, bool] // brokers that have sent no heartbeat since a reassignment was requested
	handoverHolds   ordered.Map[int32, handoverHold]

	reporters map[int32]*brokerLogReports              // the logs that brokers have reported
	releases  map[int32]map[metadata.TopicRelease]bool // of each broker's last heartbeat

	defaults *config.Settings // nil between requests; see cacheDefaults

	index  partitionIndex
	visits uint64 // see Visits
	// unretired holds, for each broker that is being fenced, the partitions for the next chunks.
	unretired map[int32][]*metadata.Partition
}

// New returns a controller with an empty image. The caller then replays the log into it.
func New(random env.Random, o Options) *Controller {
	return &Controller{
		random: random, options: o,
		corruptReplicas: make(map[int32]map[partitionKey]replicaHealth),
		reporters:       make(map[int32]*brokerLogReports),
		releases:        make(map[int32]map[metadata.TopicRelease]bool),
		unretired:       make(map[int32][]*metadata.Partition),
	}
}

// Replay applies a batch from the log.
func (c *Controller) Replay(batch []byte) error {
	err := c.image.ApplyBatch(batch)
	if mutant.On(mutant.DeletionWrittenTwice) {
		err = nil
	}
	c.updateIndex()
	return err
}

// Restore loads a snapshot of the state below end. Requires: nothing has been replayed.
func (c *Controller) Restore(batches [][]byte, end record.Offset) error {
	err := c.image.Restore(batches, end)
	c.rebuildIndex()
	return err
}

// ResetTo discards uncommitted state, and continues from the given committed image.
func (c *Controller) ResetTo(image *metadata.Image) {
	c.image, c.impairedBrokers, c.awaitedBrokers = *image.Copy(), ordered.Map[int32, bool]{}, ordered.Map[int32, bool]{}
	c.handoverHolds = ordered.Map[int32, handoverHold]{}
	clear(c.corruptReplicas)
	clear(c.reporters)
	clear(c.unretired)
	c.rebuildIndex()
}

// Image returns the image of all appended records. The caller must not modify it.
func (c *Controller) Image() *metadata.Image { return &c.image }

func versioned(version int16, m protocol.Message) protocol.Record {
	return protocol.Record{Message: m, Version: version}
}

// Bootstrap returns the records that initialize a new cluster, or none. As in Kafka, it aborts a
// metadata transaction that the previous leader left open. formatted holds the bootstrap records of
// the log directory, if it was formatted with any.
func (c *Controller) Bootstrap(formatted ...protocol.Record) (records []protocol.Record) {
	if c.image.InTransaction() {
		abort := &protocol.AbortTransactionRecord{Reason: protocol.String("the leader that began it is gone")}
		records = append(records, versioned(0, abort))
	}
	if _, ok := c.image.Features.Get(metadata.FeatureMetadata); ok {
		return records
	}
	if len(formatted) > 0 {
		if slices.ContainsFunc(formatted, func(r protocol.Record) bool {
			m, ok := r.Message.(*protocol.FeatureLevelRecord)
			return ok && m.Name == metadata.FeatureELR && m.FeatureLevel > 0
		}) {
			formatted = append(slices.Clone(formatted), c.clusterMinISRRecords()...)
		}
		return append(append(records, formatted...), disableOmittedGroupVersion(formatted)...)
	}
	for _, name := range []string{
		metadata.FeatureMetadata, metadata.FeatureELR, metadata.FeatureGroup, metadata.FeatureShare, metadata.FeatureStreams,
		metadata.FeatureTransaction,
	} {
		f, _ := metadata.FindFeature(name)
		records = append(records, versioned(0, &protocol.FeatureLevelRecord{Name: name, FeatureLevel: f.Max}))
	}
	return append(records, c.clusterMinISRRecords()...)
}

// AllocateProducerIDs allocates the next block of producer IDs to a broker (rule S57).
func (c *Controller) AllocateProducerIDs(broker int32, now env.Timestamp) (records []protocol.Record, first, end int64) {
	first = c.image.ProducerIDAt(int64(now))
	first += int64(c.random.Below(uint64(c.image.ProducerIDRoom(int64(now)))+1, env.StreamProducerID, uint64(first)))
	if mutant.On(mutant.ProducerIDsIgnoreClock) {
		first = c.image.NextProducerID
	}
	if mutant.On(mutant.ProducerBlockReused) && c.image.NextProducerID > 0 {
		first = c.image.NextProducerID // the clock would hide that the previous block was not recorded
	}
	end = first + producerIDBlockSize
	epoch := int64(-1)
	if b, ok := c.image.Brokers.Get(broker); ok {
		epoch = b.Epoch
	}
	block := &protocol.ProducerIdsRecord{BrokerId: broker, BrokerEpoch: epoch, NextProducerId: end}
	if mutant.On(mutant.ProducerBlockReused) {
		block.NextProducerId = first
	}
	return []protocol.Record{versioned(0, block)}, first, end
}

// String summarizes the controller's state in one line.
func (c *Controller) String() string {
	return fmt.Sprintf("%d topics, %d brokers, end %d", c.image.Topics.Len(), c.image.Brokers.Len(), c.image.End)
}
