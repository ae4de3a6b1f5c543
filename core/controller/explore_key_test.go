package controller_test

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/fuzz/explore"
	"barnabas/fuzz/replicas"
)

// Key fingerprints the state. Epochs grow without bound, so only their relative order is included.
func (w *model) Key() uint64 {
	p, epochs := w.partition(), w.ranks()
	now := struct {
		Leader                     int32
		Replicas, Adding, Removing [3]bool
		Order                      [3]int8 // the election order of the replicas
		ISR, ELR, Last, Fenced     [3]bool
		Disks                      [3]uint8
		Recovering                 bool
		Committed                  []replicas.Record
		Asked                      []alterPartitionRequest
		Left                       eventBudget
		Brokers                    [3]modelBroker
	}{Leader: p.Leader, Recovering: p.Recovering, Left: w.budget}
	for i, b := range w.brokers {
		id := b.Replica.ID
		now.Replicas[i], now.Adding[i], now.Removing[i] = slices.Contains(p.Replicas, id), slices.Contains(p.Adding, id), slices.Contains(p.Removing, id)
		now.ISR[i], now.ELR[i], now.Last[i] = slices.Contains(p.ISR, id), slices.Contains(p.ELR, id), slices.Contains(p.LastKnownELR, id)
		now.Fenced[i], now.Order[i] = w.c.Image().Brokers.At(id).Fenced, int8(slices.Index(p.Replicas, id))
		if at := now.Order[i]; at >= 0 && int(at) < len(p.Directories) {
			now.Disks[i] = p.Directories[at][8]<<4 + p.Directories[at][15]
		}
		own := *explore.Copy(b)
		own.Process, own.Replica.Process = 0, 0
		for k := range own.Replica.Followers {
			f := &own.Replica.Followers[k]
			f.Process = w.age(f.ID, f.Process)
		}
		for k := range own.Replica.Metadata.Processes {
			k := &own.Replica.Metadata.Processes[k]
			k.Epoch = w.age(k.ID, k.Epoch)
		}
		own.Replica.Metadata.LeaderEpoch, own.Replica.Metadata.PartitionEpoch = epochs.rank(own.Replica.Metadata.LeaderEpoch), epochs.since(p, own.Replica.Metadata.PartitionEpoch)
		own.Replica.Log = epochs.ranked(own.Replica.Log)
		if !own.Replica.IsLeader() { // clear the state that only a leader uses
			own.Replica.Metadata.ISR, own.Replica.Metadata.Replicas, own.Replica.Metadata.PartitionEpoch, own.Replica.Metadata.Processes = nil, nil, 0, nil
		}
		now.Brokers[i] = own
	}
	now.Committed = epochs.ranked(w.committed)
	for _, q := range w.inFlight {
		from := &w.brokers[q.From-explore.A].Replica
		isOld := q.PartitionEpoch != from.Metadata.PartitionEpoch
		q.LeaderEpoch, q.PartitionEpoch = epochs.rank(q.LeaderEpoch), epochs.since(p, q.PartitionEpoch)
		if isOld {
			q.PartitionEpoch -= 2
		}
		q.BrokerEpoch = w.age(q.From, q.BrokerEpoch)
		q.ISR = slices.Clone(q.ISR)
		for i := range q.ISR {
			q.ISR[i].BrokerEpoch = w.age(q.ISR[i].BrokerId, q.ISR[i].BrokerEpoch)
		}
		now.Asked = append(now.Asked, q)
	}
	return explore.FingerprintOf(&now)[0] // replica order distinguishes the brokers, so there is no symmetry reduction
}

// age returns 0 for the registered process, and -1 for all earlier ones.
func (w *model) age(id int32, process int64) int64 { return max(-1, process-w.epochOf(id)) }

// epochRanks holds the leader epochs that occur in the state, sorted.
type epochRanks []int32

func (w *model) ranks() (all epochRanks) {
	all = append(all, w.partition().LeaderEpoch)
	for _, b := range w.brokers {
		all = append(all, b.Replica.Metadata.LeaderEpoch)
		for _, r := range b.Replica.Log {
			all = append(all, r.Epoch)
		}
	}
	for _, r := range w.committed {
		all = append(all, r.Epoch)
	}
	for _, q := range w.inFlight {
		all = append(all, q.LeaderEpoch)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func (r epochRanks) rank(epoch int32) int32 { return int32(slices.Index(r, epoch)) }

func (r epochRanks) ranked(log []replicas.Record) []replicas.Record {
	log = slices.Clone(log)
	for i := range log {
		log[i].Epoch = r.rank(log[i].Epoch)
	}
	return log
}

// since returns 0 for the partition's current epoch, and -1 for all earlier ones.
func (r epochRanks) since(p *metadata.Partition, epoch int32) int32 {
	return max(-1, epoch-p.PartitionEpoch)
}
