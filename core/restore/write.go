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
	// The metadata log continues above every offset in a topic or writer object (rule R9).
	image := &metadata.Image{End: p.metadataEnd + 1}
	history := metadata.NewHistory{Now: int64(e.Clock.Wall()), Store: metadata.StoreRestored}
	for _, topic := range p.Topics {
		for _, partition := range topic.Partitions {
			name := fmt.Sprintf("%s-%d", topic.Name, partition.Index)
			log := d.Create(topic.ID, partition.Index, name)
			if err := partition.writeLog(t, d, log, history); err != nil {
				return fmt.Errorf("partition %s: %w", name, err)
			}
			for producer := range log.ActiveProducers {
				image.NextProducerID = max(image.NextProducerID, producer.ID+1)
			}
			t.Yield()
		}
	}
	records := controller.New(e.Random, controller.Options{Config: settings}).Bootstrap()
	for _, topic := range p.Topics {
		records = topic.appendRecords(records, d.Identity)
	}
	for _, deleted := range p.Deleted {
		records = append(records, new(metadata.Image).DeletionRecords(deleted.ID)...)
	}
	for _, r := range records {
		if err := image.Apply(r, p.metadataEnd); err != nil {
			return err
		}
	}
	return quorum.Format(t, e, d, image.End, image.BeginHistory(history), []int32{d.Identity.NodeID})
}

// writeLog starts the empty log at the tiered end, and ends the transactions that are open there.
// Their outcomes are known only from the store, so the broker would abort them all.
func (p *Partition) writeLog(t *task.Task, d *storage.Directory, log *storage.Log, history metadata.NewHistory) error {
	if p.snapshot == nil {
		log.Reset(p.Start)
	} else if err := whileBusy(t, d, func() error { return log.Bootstrap(p.Start, p.snapshot) }); err != nil {
		return err
	}
	epoch := record.LeaderEpoch(history.EpochAfter(int32(p.highestEpoch())))
	log.BeginEpoch(epoch)
	var markers [][]byte
	for _, open := range p.Open {
		marker := record.Marker{Committed: open.IsCommitted}
		markers = append(markers, record.AppendMarker(nil, marker, open.Producer, open.Epoch, history.Now))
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
			TopicId: topic.ID, PartitionId: p.Index, Leader: metadata.NoLeader, LeaderEpoch: int32(p.highestEpoch()),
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
