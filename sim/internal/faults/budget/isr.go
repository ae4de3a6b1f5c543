package budget

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/sim/internal/checks/view"
)

// The controller detects a new disk or a power loss only when the broker registers again. Until then
// an ISR may list a replica that lacks the records, and must not shrink to that replica.
//
// In a compound plan, any broker may fail while a disk loss is undetected, so the ISR can shrink to the
// lost disk. Every committed record is still required, because the former members have them.

// mayShrinkToLoss reports whether the effect could leave an ISR with only such replicas.
func (u *Budget) mayShrinkToLoss(e Effect) bool {
	switch {
	case e.has(EndsProcess):
		sparesLastMember := !u.Plan.Compound || e.has(RisksDisk)
		return sparesLastMember && u.IsLastIntactMember(e.Broker) || u.sharesISRWithLoss(e.Broker)
	case e.has(MayFence):
		return !u.Plan.Compound && u.AnyBroker(u.HasUndetectedDiskLoss) || u.AnyBroker(u.sharesISRWithLoss)
	case e.has(NeedsDirectories) && !u.Plan.Compound:
		return false
	}
	return u.AnyBroker(u.HasUndetectedDiskLoss) || u.AnyBroker(u.sharesISRWithLoss) || u.dependsOnFormerMembers()
}

// IsLastIntactMember reports whether the broker is the last live, intact member of an ISR that also
// includes a lost disk.
func (u *Budget) IsLastIntactMember(b *view.Broker) bool {
	isIntact := func(other *view.Broker) bool { return other.ID != b.ID && other.Up && !u.HasUndetectedDiskLoss(other) }
	return u.AnyPartition(func(p *metadata.Partition) bool {
		return p.IsInISR(b.ID) && u.anyOf(p.ISR, u.HasUndetectedDiskLoss) && !u.anyOf(p.ISR, isIntact)
	})
}

// sharesISRWithLoss reports whether the broker shares an ISR with min.insync.replicas others that have
// lost acknowledged records. If this broker were fenced, they could commit without it, and a shortened
// log would win. With a higher minimum, this broker stays in the ELR and leads when it returns.
// Two such members always suffice, because a log comparison waits for no third (rule S10).
func (u *Budget) sharesISRWithLoss(b *view.Broker) bool {
	hasLost := func(other *view.Broker) bool {
		return other.ID != b.ID && other.LostAckedData && !u.hasRecovered(other)
	}
	return u.AnyBroker(hasLost) && u.AnyPartition(func(p *metadata.Partition) bool {
		return p.IsInISR(b.ID) && u.countOf(p.ISR, hasLost) >= min(u.minISR(p), 2)
	})
}

// hasRecovered reports whether the faults have ended, and the cluster has verified the replicas of a
// broker that lost records. Such a broker may never leave all ISRs, and the operator must not wait for
// that.
func (u *Budget) hasRecovered(b *view.Broker) bool {
	isUnverified := func(p *metadata.Partition) bool { return p.IsUnverified(b.ID) }
	return u.Healed && b.Up && !u.IsRewound(b) && !u.HasUnreportedPowerLoss(b) && !u.AnyPartition(isUnverified)
}

// dependsOnFormerMembers reports whether all ISR and ELR members of a partition have lost their disks.
// Any other replica may then have the last copy of a record.
func (u *Budget) dependsOnFormerMembers() bool {
	return u.Plan.Compound && u.AnyPartition(u.HasOnlyLostMembers)
}

// survivesLoss reports whether the partition keeps its committed records if the brokers lose their
// unsynced ones.
//
// If one replica is hit and min.insync.replicas is 2 or more, another ISR or ELR member always remains.
// Otherwise a further failure can leave only those that were hit, which docs/CLAIMS.md excludes. So
// another ISR member must be running and reachable, and no pending AlterPartition may remove it. The
// same applies after false syncs, which the broker cannot report.
func (u *Budget) survivesLoss(e Effect, p *metadata.Partition) bool {
	b := e.Broker
	isHit := func(other *view.Broker) bool { return other.ID == b.ID || slices.Contains(e.Together, other.ID) }
	switch {
	case p.IsMoving() && u.countOf(p.Target(), isHit) == len(p.Target()):
		return false // a request in flight may complete the reassignment, and leave no other replica
	case !p.IsInISROrELR(b.ID):
		return true
	case u.countOf(p.Replicas, isHit) == 1 && u.minISR(p) > 1 && !b.HasFalseSyncs():
		return u.hasIntactPeer(b, p)
	case u.NetworkPartitions > 0, p.Leader == b.ID && b.Up && b.Process.Replicas().HasPendingISRChanges():
		return false
	}
	return u.anyOf(p.ISR, func(other *view.Broker) bool { return !isHit(other) && u.isResponsive(other) })
}

// HasOtherISRMembers reports whether all replicas are verified, and each partition that may elect the
// broker has another ISR member.
func (u *Budget) HasOtherISRMembers(b *view.Broker) bool {
	return !u.dependsOnFormerMembers() && !u.AnyPartition(func(p *metadata.Partition) bool {
		return len(p.Unverified()) > 0 || p.IsInISROrELR(b.ID) && len(metadata.Except(p.ISR, []int32{b.ID})) == 0
	})
}

// mayBeLeftAlone reports whether the broker can become the only copy of records before it notices
// the harm.
func (u *Budget) mayBeLeftAlone(e Effect) bool {
	mayGetTopic := e.Broker.Alive() && slices.Contains(u.DataBrokerIDs(), e.Broker.ID)
	if mayGetTopic && u.Plan.Value("default.replication.factor") == "1" {
		return true
	}
	return u.AnyPartition(func(p *metadata.Partition) bool {
		return slices.Equal(metadata.Except(p.ISR, p.Adding), []int32{e.Broker.ID})
	})
}

// stillNeedsNode reports whether acknowledged data may depend on the disk of a node that is out of
// service. The voters must have committed metadata that the node lacks, or it would forget votes that
// may still matter.
func (u *Budget) stillNeedsNode(e Effect) bool {
	hasMovedOn := u.Image.End > e.MetadataEnd && u.IsFencedAndUnneeded(e.Broker, e.Harm)
	return !hasMovedOn && !(e.MayBeInSync && u.isFullyReplicated(e.Broker))
}

// IsFencedAndUnneeded reports whether the broker is fenced, and no partition depends on what the harm
// destroys. An ELR member may get a new disk, which the controller detects at registration.
func (u *Budget) IsFencedAndUnneeded(b *view.Broker, harm Harm) bool {
	return u.IsFenced(b.ID) && !u.dependsOnFormerMembers() && !u.AnyPartition(func(p *metadata.Partition) bool {
		return p.IsInISR(b.ID) || slices.Contains(p.ELR, b.ID) && !(harm == DestroysDisk && u.hasIntactPeer(b, p))
	})
}

// isFullyReplicated reports whether other healthy brokers have all of the broker's committed data. For
// a voter, the voter set must have directory IDs, and all other voters must be able to vote.
func (u *Budget) isFullyReplicated(b *view.Broker) bool {
	if u.RegisteredEpoch(b.ID) == 0 || u.HasUndetectedDiskLoss(b) || u.NetworkPartitions > 0 {
		return false
	}
	if u.IsVoter(b.ID) && (!u.VotersHaveDirectoryIDs() || !u.AllVotersCurrent()) {
		return false
	}
	isHealthy := func(other *view.Broker) bool {
		isIntact := other.HasAllData() && !u.HasUndetectedDiskLoss(other)
		return other != b && isIntact && u.isResponsive(other) && !other.Disk.HasArmedFault()
	}
	return !u.AnyPartition(func(p *metadata.Partition) bool {
		return slices.Contains(p.ELR, b.ID) && !u.hasIntactPeer(b, p) || p.IsInISR(b.ID) && !u.anyOf(p.ISR, isHealthy)
	})
}

// hasIntactPeer reports whether another ISR or ELR member has all committed records of the partition.
func (u *Budget) hasIntactPeer(b *view.Broker, p *metadata.Partition) bool {
	return u.anyOf(slices.Concat(p.ISR, p.ELR), func(other *view.Broker) bool {
		return other != b && !other.HasNewDisk && other.HasAllData()
	})
}

// hasUnknownLoss reports whether a former leader that is still running could commit more records after
// an unclean election, or a damaged replica needs its keeper.
func (u *Budget) hasUnknownLoss(e Effect) bool {
	p := u.PartitionByName(e.Partition)
	key := view.KeyOf(p)
	return u.HasDamage(func(d *Damage) bool { return d.Key == key }) || u.anyOf(p.Replicas, func(b *view.Broker) bool {
		leads := b.Replica(key) != nil && b.Replica(key).IsLeader()
		return leads || u.ZombieOf(b.ID) != nil || b.Alive() && (p.IsInISROrELR(b.ID) || !b.HasIntactDisk())
	})
}

// mayHaveSoleReplica reports whether a partition has, or may get, only one replica.
func (u *Budget) mayHaveSoleReplica(Effect) bool {
	return len(u.DataBrokerIDs()) < 2 || u.Planned&StartsAlone != 0 ||
		u.AnyPartition(func(p *metadata.Partition) bool { return len(p.Before()) < 2 || len(p.Target()) < 2 })
}

// minISR returns the partition's effective min.insync.replicas.
func (u *Budget) minISR(p *metadata.Partition) int {
	return u.MinISR(p.Leader, p.Topic, len(p.Before()))
}

// anyOf reports whether any of the brokers matches.
func (u *Budget) anyOf(ids []int32, matches func(*view.Broker) bool) bool {
	return slices.ContainsFunc(ids, func(id int32) bool { return matches(u.Broker(id)) })
}

// countOf counts the brokers that match.
func (u *Budget) countOf(ids []int32, matches func(*view.Broker) bool) int {
	return len(slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return !matches(u.Broker(id)) }))
}
