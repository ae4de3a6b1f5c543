// Package replicas is a plain model of how the replicas of one partition agree on its records: rules S1 to S8 in a page. It has no disks,
// no network and no time: a caller says what happens next.
//
// Tests hold it against core/replica, whose stories it must be able to tell too, and against core/controller, which must never elect a
// replica that lacks what the model calls committed.
package replicas

import "slices"

// NoLeader leads.
const NoLeader int32 = -1

// Partition is what the metadata say of the partition at one time.
type Partition struct {
	Leader         int32
	LeaderEpoch    int32
	PartitionEpoch int32 // it rises with every change
	Replicas       []int32
	ISR            []int32
	MinISR         int32
	Processes      []Process // that are registered
}

// Process is one life of a broker. A later one has a greater epoch, and may have lost what the one before had.
type Process struct {
	ID    int32
	Epoch int64
}

// Record is one record, and the epoch in which a leader gave it its offset.
type Record struct{ Epoch, Value int32 }

// Replica is a broker's copy of the partition, and what the broker knows.
type Replica struct {
	ID            int32
	Process       int64
	Metadata      Partition
	Log           []Record
	DurableEnd    int32 // so many records would survive a crash
	HighWatermark int32 // so many records are committed, as far as this replica knows

	// A leader also knows:
	EpochStart int32      // where its log ended when its epoch began
	Followers  []Follower // how far the others have the log durably
	Joining    []int32    // whom it has asked the controller to add: they may be in sync already
}

// Follower is what a leader knows of another replica. Its end is -1 before it has fetched in this epoch.
type Follower struct {
	ID, End int32
	Process int64 // that fetched last
}

// IsLeader says whether the replica takes records, as far as it knows.
func (r *Replica) IsLeader() bool { return r.Metadata.Leader == r.ID }

// ApplyMetadata takes over newer metadata. A leader of a new epoch begins with what it has, and knows nothing of the others.
func (r *Replica) ApplyMetadata(p Partition) {
	if p.LeaderEpoch != r.Metadata.LeaderEpoch {
		r.EpochStart, r.Followers = int32(len(r.Log)), nil
	}
	if p.PartitionEpoch != r.Metadata.PartitionEpoch {
		r.Joining = nil // agreed to, or to be refused
	}
	r.Metadata = p
	if !r.IsLeader() {
		r.EpochStart, r.Followers = 0, nil
		return
	}
	for _, id := range p.Replicas {
		if id != r.ID && r.follower(id) == nil {
			r.Followers = append(r.Followers, Follower{ID: id, End: -1})
		}
	}
	r.Advance()
}

// Append gives a record its offset. Requires: the replica leads.
func (r *Replica) Append(value int32) {
	r.Log = append(r.Log, Record{r.Metadata.LeaderEpoch, value})
}

// Sync makes everything durable that the replica has.
func (r *Replica) Sync() {
	r.DurableEnd = int32(len(r.Log))
	r.Advance()
}

// Fetch has a follower cut what its leader does not have, tell the leader how far it has the rest, and copy at most so many records; with
// none, the answer does not arrive. It
// returns false if these two do not agree on who leads, or if a later process of the follower's broker is known.
func (r *Replica) Fetch(leader *Replica, most int) bool {
	if r == leader || !leader.IsLeader() || r.Metadata.Leader != leader.ID || r.Metadata.LeaderEpoch != leader.Metadata.LeaderEpoch {
		return false
	}
	f := leader.follower(r.ID)
	if f == nil || r.Process < max(f.Process, leader.ProcessOf(r.ID)) {
		return false
	}
	same := 0
	for same < min(len(r.Log), len(leader.Log)) && r.Log[same].Epoch == leader.Log[same].Epoch {
		same++
	}
	r.Log, r.DurableEnd = r.Log[:same:same], min(r.DurableEnd, int32(same))
	f.End, f.Process = r.DurableEnd, r.Process
	leader.Advance()
	if most > 0 {
		r.Log = append(r.Log, leader.Log[same:min(len(leader.Log), same+most)]...)
		r.HighWatermark = max(r.HighWatermark, min(leader.HighWatermark, r.DurableEnd))
	}
	return true
}

// Advance commits what all have who may be in sync, if these are enough.
func (r *Replica) Advance() {
	if !r.IsLeader() || len(r.Metadata.ISR) < min(int(r.Metadata.MinISR), len(r.Metadata.Replicas)) {
		return
	}
	end := r.DurableEnd
	for _, f := range r.Followers {
		if slices.Contains(r.Metadata.ISR, f.ID) || slices.Contains(r.Joining, f.ID) {
			end = min(end, f.End)
		}
	}
	r.HighWatermark = max(r.HighWatermark, end)
}

// MayJoin says whether a follower has all that is committed, also by leaders before this one. What a former process had does not count.
func (r *Replica) MayJoin(id int32) bool {
	f := r.follower(id)
	return f != nil && f.End >= max(r.EpochStart, r.HighWatermark) && f.Process == r.ProcessOf(id)
}

// ProcessOf returns the epoch of the process that is registered for a broker, as far as this replica knows.
func (r *Replica) ProcessOf(id int32) int64 {
	for _, p := range r.Metadata.Processes {
		if p.ID == id {
			return p.Epoch
		}
	}
	return -1
}

func (r *Replica) follower(id int32) *Follower {
	for i := range r.Followers {
		if r.Followers[i].ID == id {
			return &r.Followers[i]
		}
	}
	return nil
}
