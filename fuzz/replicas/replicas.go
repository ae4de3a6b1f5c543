// Package replicas is a minimal reference model of the replication of one partition (rules S1 to
// S8). It has no disks, network or time: the caller chooses each event.
//
// Tests compare it with core/replica, whose scripted cases it must also pass, and use it to check
// that core/controller never elects a replica that lacks records that the model considers
// committed.
package replicas

import "slices"

// NoLeader is the leader ID of a partition without a leader.
const NoLeader int32 = -1

// Partition is one version of the partition's metadata.
type Partition struct {
	Leader         int32
	LeaderEpoch    int32
	PartitionEpoch int32 // increases with every change
	Replicas       []int32
	ISR            []int32
	MinISR         int32
	Processes      []Process // the registered brokers
}

// Process is one incarnation of a broker. A later one has a higher epoch, and may have lost its
// predecessor's data.
type Process struct {
	ID    int32
	Epoch int64
}

// Record is a value and the leader epoch in which it was appended.
type Record struct{ Epoch, Value int32 }

// Replica is a broker's copy of the partition, with the broker's view of the metadata.
type Replica struct {
	ID            int32
	Process       int64
	Metadata      Partition
	Log           []Record
	DurableEnd    int32 // the number of records that would survive a crash
	HighWatermark int32 // the number of records that this replica knows to be committed

	// Leader state:
	EpochStart int32      // the log end offset when the leader epoch began
	Followers  []Follower // the followers' durable end offsets
	Joining    []int32    // pending ISR additions, which the controller may already have applied
}

// Follower is a leader's view of another replica. End is -1 until it has fetched in this leader
// epoch.
type Follower struct {
	ID, End int32
	Process int64 // the broker epoch of the last fetch
}

// IsLeader reports whether the replica believes that it is the leader.
func (r *Replica) IsLeader() bool { return r.Metadata.Leader == r.ID }

// ApplyMetadata applies newer metadata. The leader of a new epoch keeps its log and forgets the
// followers' positions.
func (r *Replica) ApplyMetadata(p Partition) {
	if p.LeaderEpoch != r.Metadata.LeaderEpoch {
		r.EpochStart, r.Followers = int32(len(r.Log)), nil
	}
	if p.PartitionEpoch != r.Metadata.PartitionEpoch {
		r.Joining = nil // either applied or about to be rejected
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

// Append appends a record. The replica must be the leader.
func (r *Replica) Append(value int32) {
	r.Log = append(r.Log, Record{r.Metadata.LeaderEpoch, value})
}

// Sync makes the whole log durable.
func (r *Replica) Sync() {
	r.DurableEnd = int32(len(r.Log))
	r.Advance()
}

// Fetch truncates the follower's log to the prefix that it shares with the leader, reports its
// durable end to the leader, and copies up to most records. If most is 0, the response is lost.
// Fetch returns false if the two disagree about the leader or its epoch, or if the leader knows a
// later incarnation of the follower.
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

// Advance raises the high watermark to the minimum durable end of the ISR and its pending
// additions, provided that the ISR has its minimum size.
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

// MayJoin reports whether a follower may join the ISR: it has all committed records, including
// those of earlier leaders. The position of an earlier incarnation is ignored.
func (r *Replica) MayJoin(id int32) bool {
	f := r.follower(id)
	return f != nil && f.End >= max(r.EpochStart, r.HighWatermark) && f.Process == r.ProcessOf(id)
}

// ProcessOf returns the registered epoch of a broker in this replica's metadata, or -1.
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
