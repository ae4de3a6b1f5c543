package restore

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// A restored cluster looks as if all its brokers had stopped cleanly, with no transaction open. Its
// metadata has a registration for each broker, so the controller elects any restored replica at
// once, and no replica on another directory (rules S10, S55).

// randomOf returns the generator from which a node's new directory takes its ID. Each node's
// restore can thus record the directory IDs of all the others.
func (id identity) randomOf(node int32) env.Random {
	seed := env.NewRandom(binary.BigEndian.Uint64(id.UUID[:]), binary.BigEndian.Uint64(id.UUID[8:]))
	return seed.Sub(env.StreamDirectoryID, uint64(node))
}

func (id identity) directoriesOf(nodes ...int32) (directories []protocol.UUID) {
	for _, node := range nodes {
		directories = append(directories, id.randomOf(node).UUID(env.StreamDirectoryID))
	}
	return directories
}

// brokerEpoch returns the epoch of the restored registrations. Any later one is higher.
func (p *pointPlan) brokerEpoch() int64 { return int64(p.image.End) - 1 }

// registrationRecords returns a fenced registration without endpoints for each broker. Until a
// broker reports its own features, it is assumed to have those of the original's running brokers.
func (p *pointPlan) registrationRecords() (records []protocol.Record) {
	var features []protocol.BrokerFeature
	for _, b := range p.point.Image.Brokers.All {
		if !b.Fenced {
			features = b.Features
		}
	}
	for _, id := range p.brokers {
		records = append(records, protocol.Record{Message: &protocol.RegisterBrokerRecord{
			BrokerId: id, BrokerEpoch: p.brokerEpoch(), Fenced: true, LogDirs: p.identity.directoriesOf(id), Features: features,
		}})
	}
	return records
}

// beginHistory completes a directory that has all its records. The broker epoch is written last,
// because it declares the replicas complete.
func (p *pointPlan) beginHistory(t *task.Task, e env.Env, d *storage.Directory) error {
	self := d.Identity.NodeID
	if got, want := protocol.UUID(d.Identity.Directory), p.identity.directoriesOf(self)[0]; got != want {
		return fmt.Errorf("directory ID: got %s, want %s", got, want)
	}
	history := metadata.NewHistory{Now: p.identity.unixMilli(), Store: metadata.StoreUnused, HoldsAccess: true}
	for _, topic := range p.image.Topics.All {
		for index, partition := range topic.Partitions.All {
			if !isReplica(partition, self) {
				continue
			}
			log, epoch := d.Find(topic.ID, index), record.LeaderEpoch(history.EpochAfter(partition.LeaderEpoch))
			if err := abortTransactions(t, d, log, epoch, history.Now); err != nil {
				return fmt.Errorf("partition %s: %w", log.Name, err)
			}
			t.Yield()
		}
	}
	if err := quorum.Format(t, e, d, p.image.End, p.image.BeginHistory(history), p.voters); err != nil {
		return err
	}
	if p.image.Brokers.At(self) != nil {
		d.SetBrokerEpoch(p.brokerEpoch())
	}
	return nil
}

// abortTransactions ends the transactions that were open at the cut (rule S56). Every replica gets
// the same markers, in the first epoch of the new history, which has no leader.
func abortTransactions(t *task.Task, d *storage.Directory, log *storage.Log, epoch record.LeaderEpoch, now int64) error {
	var markers [][]byte
	for producer := range log.ActiveProducers {
		if log.TransactionStart(producer.ID) >= 0 {
			abort := record.Marker{CoordinatorEpoch: max(producer.Coordinator, 0)}
			markers = append(markers, record.AppendMarker(nil, abort, producer.ID, producer.Epoch, now))
		}
	}
	for len(markers) > 0 {
		h, err := record.ParseHeader(markers[0])
		if err == nil {
			_, err = log.AppendAsLeader(markers[0], h, epoch)
		}
		switch {
		case err == nil:
			markers = markers[1:]
		case errors.Is(err, storage.ErrBusy) && d.Failure() == nil:
			t.Sleep(t.Loop().Now().Add(busyBackoff))
		default:
			return cmp.Or(d.Failure(), err)
		}
		log.AdvanceHighWatermark(log.End())
	}
	return nil
}
