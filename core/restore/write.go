package restore

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// producerIDGap separates new producer IDs from the highest restored one. The lost cluster also
// gave out IDs that no trailer has, and their producers may still be running.
const producerIDGap = 1 << 32

// busyBackoff is the delay before a write that the directory has rejected as busy is repeated.
const busyBackoff = 5 * time.Millisecond

// Write formats an empty data directory as the plan's cluster, with this node as its only voter
// and only replica, and closes it. It consumes the plan.
//
// Until Write has returned, the directory has the cluster's ID but not all its topics. A broker on
// it would delete their objects, so the caller must keep it from being started.
func (p *Plan) Write(t *task.Task, e env.Env, o storage.Options, settings *config.Settings) error {
	o.ClusterID, o.Durability = p.ClusterID, storage.Fsync
	d, err := storage.Open(t, e, o)
	if err != nil {
		return err
	}
	err = p.writeLogsAndMetadata(t, e, d, settings)
	return cmp.Or(d.Close(t), err)
}

func (p *Plan) writeLogsAndMetadata(t *task.Task, e env.Env, d *storage.Directory, settings *config.Settings) error {
	if !d.Recovered.Fresh {
		return fmt.Errorf("%s is already a data directory", d.Path())
	}
	highestProducer := int64(0)
	for _, topic := range p.Topics {
		for _, partition := range topic.Partitions {
			name := fmt.Sprintf("%s-%d", topic.Name, partition.Index)
			log := d.Create(topic.ID, partition.Index, name)
			if err := partition.writeLog(t, d, log, e.Clock.Wall()); err != nil {
				return fmt.Errorf("partition %s: %w", name, err)
			}
			for producer := range log.ActiveProducers {
				highestProducer = max(highestProducer, producer.ID)
			}
			t.Yield()
		}
	}
	records := controller.New(e.Random, controller.Options{Config: settings}).Bootstrap()
	for _, topic := range p.Topics {
		records = topic.appendRecords(records, d.Identity)
	}
	records = append(records, protocol.Record{
		Message: &protocol.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: highestProducer + producerIDGap},
	})
	for _, deleted := range p.Deleted {
		records = append(records, new(metadata.Image).DeletionRecords(deleted.ID)...)
	}
	// The metadata log continues above every offset in a topic or writer object, and takes the store
	// over from those writers (rule R9).
	records = append(records, metadata.TakeoverRecord(p.metadataEnd+1))
	return quorum.Format(t, e, d, p.metadataEnd+1, records)
}

// writeLog starts the empty log at the tiered end, and ends the transactions that are open there.
func (p *Partition) writeLog(t *task.Task, d *storage.Directory, log *storage.Log, now env.Timestamp) error {
	if p.snapshot == nil {
		log.Reset(p.Start)
	} else if err := whileBusy(t, d, func() error { return log.Bootstrap(p.Start, p.snapshot) }); err != nil {
		return err
	}
	epoch := p.leaderEpoch()
	log.BeginEpoch(epoch)
	var markers [][]byte
	for _, open := range p.Open {
		marker := record.Marker{Committed: open.IsCommitted}
		markers = append(markers, record.AppendMarker(nil, marker, open.Producer, open.Epoch, int64(now)))
	}
	for _, batch := range append(markers, p.Batches...) {
		h, err := record.ParseHeader(batch)
		if err != nil {
			return err
		}
		if err := whileBusy(t, d, func() error {
			_, err := log.AppendAsLeader(batch, h, epoch)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}

// whileBusy repeats a write until the directory accepts it or has failed.
func whileBusy(t *task.Task, d *storage.Directory, write func() error) error {
	for d.Failure() == nil {
		if err := write(); !errors.Is(err, storage.ErrBusy) {
			return err
		}
		t.Sleep(t.Loop().Now().Add(busyBackoff))
	}
	return d.Failure()
}

// appendRecords appends the topic's metadata records, with the directory as the only replica.
func (topic *Topic) appendRecords(records []protocol.Record, node storage.Identity) []protocol.Record {
	const versionWithDirectories = 1
	records = append(records, protocol.Record{Message: &protocol.TopicRecord{Name: topic.Name, TopicId: topic.ID}})
	for _, p := range topic.Partitions {
		records = append(records, protocol.Record{Version: versionWithDirectories, Message: &protocol.PartitionRecord{
			TopicId: topic.ID, PartitionId: p.Index, Leader: metadata.NoLeader, LeaderEpoch: int32(p.leaderEpoch()),
			Replicas: []int32{node.NodeID}, Isr: []int32{node.NodeID}, Directories: []protocol.UUID{node.Directory},
		}})
	}
	for name, value := range topic.Configs.All {
		records = append(records, protocol.Record{Message: &protocol.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: topic.Name, Name: name, Value: protocol.String(value),
		}})
	}
	return records
}
