package budget

import (
	"bytes"
	"fmt"
	"math"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/view"
)

// Damage to a replica's batches moves the obligation to a keeper: another replica that has them
// intact. Once the damaged replica has detected the damage, it must get the batches back.

// Damage is a range of a replica's offsets whose batches may be destroyed.
type Damage struct {
	Broker, Keeper *view.Broker
	Key            view.LogKey
	Log            uint64
	Name           string // TOPIC-PARTITION
	From, To       record.Offset
	// CommittedTo is the end of the batches that were committed at the time. The replica may truncate the
	// others. If they are committed later, any other replica may have their only intact copy.
	CommittedTo record.Offset
	// MayBeCompacted means that the keeper's whole log must stay intact, because differently
	// compacted logs cannot be spliced.
	MayBeCompacted bool
	// GrowsInStart is the process, as in Broker.Starts, that may append to a removed file, or 0.
	GrowsInStart uint64
	// Snapshot is the node's newest metadata snapshot before any was damaged, or nil.
	Snapshot       *view.Snapshot
	Foreign        *ForeignBlock      // what a misdirected write has left, or nil
	IsOnLostDisk   bool               // the broker's disk was replaced after the damage
	IsDetected     bool               // the broker has taken some of the offsets offline
	AwaitingRepair [][2]record.Offset // those ranges, until the files have them again
}

// ForeignBlock is a block of another log in a segment file. Its batches are intact, and can have the
// offsets of those that it has replaced.
type ForeignBlock struct {
	File     string
	Position int
	Bytes    []byte
}

// HasForeignBlock reports whether the damaged file still has the foreign block.
func (d *Damage) HasForeignBlock() bool {
	if d.Foreign == nil {
		return false
	}
	content, _ := d.Broker.Disk.DurableBytes(d.Foreign.File)
	return bytes.HasPrefix(content[min(d.Foreign.Position, len(content)):], d.Foreign.Bytes)
}

// Overlaps reports whether two damages may hit the same batches.
func (d *Damage) Overlaps(other *Damage) bool {
	return d.Key == other.Key && (d.MayBeCompacted || d.From < other.To && other.From < d.To)
}

// forgetOffsets leaves offsets to a later damage, which may have hit them just after their repair.
func (d *Damage) forgetOffsets(from, to record.Offset) {
	var rest [][2]record.Offset
	for _, r := range d.AwaitingRepair {
		rest = append(rest, [2]record.Offset{r[0], min(r[1], from)}, [2]record.Offset{max(r[0], to), r[1]})
	}
	d.AwaitingRepair = slices.DeleteFunc(rest, func(r [2]record.Offset) bool { return r[0] >= r[1] })
}

func (d *Damage) String() string {
	return fmt.Sprintf("damage to offsets %d to %d of %s on broker %d", d.From, d.To-1, d.Name, d.Broker.ID)
}

// AddDamage records damage that was just injected.
func (m *Obligations) AddDamage(d *Damage) {
	for _, earlier := range m.Damages {
		if earlier.Broker == d.Broker && earlier.Key == d.Key {
			earlier.forgetOffsets(d.From, d.To)
		}
	}
	m.Damages, d.Broker.WasCorrupted = append(m.Damages, d), true
}

// HasDamage reports whether any unrepaired damage matches.
func (m *Obligations) HasDamage(matches func(*Damage) bool) bool {
	return slices.ContainsFunc(m.Damages, matches)
}

// HasDamagedReplica reports whether any replica of the broker has unrepaired damage.
func (m *Obligations) HasDamagedReplica(b *view.Broker) bool {
	return m.HasDamage(func(d *Damage) bool { return d.Broker == b })
}

// HasUncommitted reports whether the damage has hit batches that were not committed.
func (d *Damage) HasUncommitted() bool { return d.CommittedTo < d.To && d.GrowsInStart == 0 }

// Keeps reports whether the broker may have the last intact copy of the damaged batches. All other
// voters are the keepers of a metadata log.
func (m *Obligations) Keeps(b *view.Broker, d *Damage) bool {
	switch {
	case b == d.Keeper || b == d.Broker:
		return b == d.Keeper
	case d.Key == view.MetadataKey:
		return m.IsVoter(b.ID)
	}
	return d.HasUncommitted() && m.Partition(d.Key) != nil && slices.Contains(m.Partition(d.Key).Replicas, b.ID)
}

// IsKeeper reports whether the broker keeps any damaged batches.
func (m *Obligations) IsKeeper(b *view.Broker) bool {
	return m.HasDamage(func(d *Damage) bool { return m.Keeps(b, d) })
}

// dropUncommittedDamage forgets the uncommitted batches that a replica no longer has from the offset on.
func (m *Obligations) dropUncommittedDamage(b *view.Broker, key view.LogKey, end record.Offset) {
	for _, d := range m.Damages {
		if d.Broker == b && d.Key == key && d.HasUncommitted() && end < d.To {
			d.To = max(end, d.CommittedTo)
			d.forgetOffsets(d.To, math.MaxInt64)
		}
	}
}

// AwaitsConsent reports whether only an operator can resolve the damage, and its broker says so (rule
// S32). That is the case if a batch was destroyed before any other replica fetched it, and no intact
// member of the ISR or ELR remains to prove that it was never committed (rule S10).
func (m *Obligations) AwaitsConsent(d *Damage) bool {
	p, r := m.Partition(d.Key), d.Broker.Replica(d.Key)
	if !d.HasUncommitted() || p == nil || r == nil || !m.lacksIntactMember(d, p) {
		return false
	}
	return slices.ContainsFunc(r.PendingLosses(), func(loss storage.Loss) bool {
		mayHaveCopy := func(id int32) bool {
			log := m.Broker(id).Log(d.Key)
			return id != d.Broker.ID && (log == nil || log.End() > loss.Base)
		}
		isUncommitted := max(d.CommittedTo, m.Committed(d.Key)) <= loss.Base && loss.Base < d.To
		return !loss.IsDiverged && isUncommitted && !slices.ContainsFunc(p.Replicas, mayHaveCopy)
	})
}

// lacksIntactMember reports whether the damaged replica is the only member of the ISR and the ELR. Other
// members of the ELR do not count if they have detected damage of their own in the partition, and a
// further replica lags. That is the limit "Three failures" in CLAIMS.
func (m *Obligations) lacksIntactMember(d *Damage, p *metadata.Partition) bool {
	hasLaggingReplica := len(p.ISR)+len(p.ELR) < len(p.Replicas)
	isExcused := func(id int32) bool {
		return hasLaggingReplica && id != d.Broker.ID && m.HasDamage(func(other *Damage) bool {
			return other.Broker.ID == id && other.Key == d.Key && other.IsDetected
		})
	}
	return slices.Equal(slices.Concat(p.ISR, slices.DeleteFunc(slices.Clone(p.ELR), isExcused)), []int32{d.Broker.ID})
}
