// Package controller decides about metadata: requests in, records and an answer out.
//
// It is a state machine over the image of what has been appended to the metadata log. Its verbs change nothing; records
// do, through Replay, at the leader when they are appended and nowhere else. Answers may be sent when the records are
// committed.
//
// It knows no time: who is silent for too long is decided by its caller, who then has the broker fenced. Its caller also tells it which
// brokers have no room for records.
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

// Options are the controller's defaults for new topics, and what it may finalise.
type Options struct {
	NumPartitions     int32
	ReplicationFactor int16
	// ValidateConfig says whether a topic may have the setting.
	ValidateConfig func(name, value string) error
	// Config are what the brokers were started with, which what is altered stands upon.
	Config *config.Settings
	// IsController says whether the node is a controller, which has settings too. Nil: brokers alone have.
	IsController func(node int32) bool
}

// The versions its records are written in.
const (
	partitionRecordVersion    = 1
	registrationRecordVersion = 3
	partitionChangeVersion    = 1
	partitionChangeELRVersion = 2 // with eligible leader replicas; only where Kafka has written some
	brokerChangeVersion       = 2
)

// leaderRecovering says in the metadata that a leader was elected without having been in sync. Kafka's leaders then say that they
// have recovered; here nobody has to.
const leaderRecovering int8 = 1

// producerIDBlockSize is how many producer ids a broker gets at once, as in Kafka.
const producerIDBlockSize = 1000

// Controller decides about metadata.
type Controller struct {
	image          metadata.Image
	random         env.Random
	options        Options
	fullBrokers    ordered.Map[int32, bool] // brokers without room for records
	awaitedBrokers ordered.Map[int32, bool] // brokers of which nothing was heard since a move was asked for

	reporters ordered.Map[int32, *brokerLogReports] // the logs that brokers have reported
}

// New returns a controller that knows nothing; replay the log into it.
func New(random env.Random, o Options) *Controller { return &Controller{random: random, options: o} }

// SetReplicationFactor changes the default replication factor of new topics.
func (c *Controller) SetReplicationFactor(factor int16) { c.options.ReplicationFactor = factor }

// Replay applies a batch of the log.
func (c *Controller) Replay(batch []byte) error {
	err := c.image.ApplyBatch(batch)
	c.image.TakeChanged()
	return err
}

// Restore begins with a snapshot: the state below end. Requires: nothing was replayed before.
func (c *Controller) Restore(batches [][]byte, end record.Offset) error {
	err := c.image.Restore(batches, end)
	c.image.TakeChanged()
	return err
}

// ResetTo forgets what was appended and not committed: the controller goes on from this image, which is committed.
func (c *Controller) ResetTo(image *metadata.Image) {
	c.image, c.fullBrokers, c.awaitedBrokers = *image.Copy(), ordered.Map[int32, bool]{}, ordered.Map[int32, bool]{}
	c.reporters = ordered.Map[int32, *brokerLogReports]{}
}

// Image returns what has been appended. It must not be changed.
func (c *Controller) Image() *metadata.Image { return &c.image }

func versioned(version int16, m protocol.Message) protocol.Record {
	return protocol.Record{Message: m, Version: version}
}

// Bootstrap returns the records of a cluster's first start, or none. A metadata transaction that its leader did not end is
// aborted, as Kafka does it. given are the records that the log directory was formatted with, if it was.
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
	return append(append(records,
		versioned(0, &protocol.FeatureLevelRecord{Name: metadata.FeatureMetadata, FeatureLevel: metadata.MetadataVersionMax}),
		versioned(0, &protocol.FeatureLevelRecord{Name: metadata.FeatureELR, FeatureLevel: 1}),
		versioned(0, &protocol.FeatureLevelRecord{Name: metadata.FeatureGroup, FeatureLevel: 1}),
		versioned(0, &protocol.FeatureLevelRecord{Name: metadata.FeatureShare, FeatureLevel: 1}),
		versioned(0, &protocol.FeatureLevelRecord{Name: metadata.FeatureStreams, FeatureLevel: 1}),
		versioned(0, &protocol.FeatureLevelRecord{Name: metadata.FeatureTransaction, FeatureLevel: 2}),
	), c.clusterMinISRRecords()...)
}

// AllocateProducerIDs gives the broker the next block of ids.
func (c *Controller) AllocateProducerIDs(broker int32) (records []protocol.Record, first, end int64) {
	first = c.image.NextProducerID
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

// String describes the controller's state in a line.
func (c *Controller) String() string {
	return fmt.Sprintf("%d topics, %d brokers, end %d", c.image.Topics.Len(), c.image.Brokers.Len(), c.image.End)
}
