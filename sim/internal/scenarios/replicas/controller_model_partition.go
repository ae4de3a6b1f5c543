package replicas

// The partition model holds a partition's metadata and the disk on which each replica has its
// records.

import (
	"maps"
	"slices"
)

// diskID numbers the disks of one broker, starting at 1.
type diskID int

const (
	unknownDisk diskID = 0
	lostDisk    diskID = -1 // the replica has no data
)

type partition struct {
	topic                      string
	index                      int32
	replicas, adding, removing []int32
	isr, elr, lastKnown        []int32
	leader, epoch              int32
	version                    int32 // the partition epoch
	recovering                 bool  // the leader was elected uncleanly and has not reported recovery yet
	disks                      map[int32]diskID
}

func (p *partition) isReassigning() bool { return len(p.adding)+len(p.removing) > 0 }

// isEligible reports whether the replica is known to have all committed records.
func (p *partition) isEligible(id int32) bool {
	return slices.Contains(p.isr, id) || len(p.isr) == 0 && slices.Contains(p.elr, id)
}

// sameState reports whether p and q are equal, ignoring epochs.
func (p *partition) sameState(q *partition) bool {
	return p.leader == q.leader && p.recovering == q.recovering && maps.Equal(p.disks, q.disks) && slices.EqualFunc(
		[][]int32{p.replicas, p.adding, p.removing, p.isr, p.elr, p.lastKnown},
		[][]int32{q.replicas, q.adding, q.removing, q.isr, q.elr, q.lastKnown}, slices.Equal)
}

// partitionChange is a draft of a partition's next state.
type partitionChange struct {
	partition
	m                 *controllerModel
	previous          *partition
	excluded          int32 // must not become leader
	forcedLeader      int32 // becomes leader regardless of its log
	uncleanReplica    int32 // may have lost records
	requestedByLeader bool  // the leader requested this ISR, so the partition epoch is always bumped
}

func (m *controllerModel) newChange(p *partition) *partitionChange {
	d := &partitionChange{partition: *p, m: m, previous: p, excluded: noBrokerID, forcedLeader: noBrokerID, uncleanReplica: noBrokerID}
	d.disks = maps.Clone(p.disks)
	return d
}

// commit applies the rules common to all changes and stores the result in the partition.
func (d *partitionChange) commit() {
	d.maybeCompleteReassignment()
	if d.m.elrEnabled {
		d.elr = filter(without(d.replicas, d.isr...), func(id int32) bool {
			return id != d.uncleanReplica && (slices.Contains(d.previous.isr, id) || slices.Contains(d.elr, id))
		})
	}
	d.elect()
	d.trimELR()
	if d.leader != d.previous.leader || !containsAll(d.replicas, d.previous.replicas) {
		d.epoch++
	}
	if d.requestedByLeader || !d.sameState(d.previous) {
		d.version++
		d.recordDisks()
		*d.previous = d.partition
	}
}

// maybeCompleteReassignment completes a reassignment if its conditions are met (rule S16).
func (d *partitionChange) maybeCompleteReassignment() {
	stay, isr := without(d.replicas, d.removing...), without(d.isr, d.removing...)
	shrinks := len(isr) < len(d.isr)
	complete := slices.Concat(d.isr, d.previous.isr, d.elr)
	dropsCompleteLog := len(without(complete, d.removing...)) < len(complete)
	switch {
	case len(isr) == 0, !containsAll(isr, without(d.adding, d.removing...)):
	case len(d.adding) < len(d.removing) && !containsAll(isr, stay):
	case shrinks && len(isr) < min(d.m.minISROf(d.topic), len(stay)):
	case dropsCompleteLog && slices.ContainsFunc(isr, func(id int32) bool { return d.m.brokers[id].awaitsHeartbeat }):
	default:
		d.replicas, d.isr, d.adding, d.removing = stay, isr, nil, nil
	}
}

// elect keeps the current leader if possible. Otherwise it elects the first replica that has all
// committed records, or the only replica if it has its disk (rule S10). Fake brokers report no logs
// to compare.
func (d *partitionChange) elect() {
	mayLead := func(id int32) bool { return id != noBrokerID && id != d.excluded && d.m.isActive(id) }
	candidates := d.m.fullDisksLast(filter(filter(append([]int32{d.leader}, d.replicas...), mayLead), d.isEligible))
	if len(d.isr)+len(d.elr) == 0 && len(d.replicas) == 1 && d.mayHaveRecords(d.replicas[0]) {
		candidates = filter(d.replicas, mayLead)
	}
	if slices.Contains(d.replicas, d.forcedLeader) {
		candidates = []int32{d.forcedLeader}
	}
	switch d.leader = append(candidates, noBrokerID)[0]; {
	case d.leader == noBrokerID:
	case !d.isEligible(d.leader):
		d.isr, d.elr, d.recovering = []int32{d.leader}, nil, true
	case len(d.isr) == 0:
		d.isr = []int32{d.leader}
	}
}

// trimELR clears the ELR once the ISR is large enough to commit.
func (d *partitionChange) trimELR() {
	d.elr = without(d.elr, d.isr...)
	if len(d.isr) >= min(d.m.minISROf(d.topic), len(d.replicas)-len(d.adding)) {
		d.elr = nil
	}
	if d.leader != noBrokerID || len(d.isr) > 0 && !d.m.elrEnabled {
		d.lastKnown = nil
	} else if len(d.isr)+len(d.lastKnown) == 0 && d.previous.leader != noBrokerID {
		d.lastKnown = []int32{d.previous.leader}
	}
}

// applyUncleanRegistration handles the registration of a replica that may have lost records. It
// leaves the ISR and ELR, unless it is their last member and still has its disk.
func (d *partitionChange) applyUncleanRegistration(id int32, newDisk bool) {
	hadAll := slices.Contains(d.isr, id) || slices.Contains(d.elr, id)
	isLast := len(d.isr)+len(d.elr) == 1
	if hadAll && (newDisk || !isLast) {
		d.isr, d.elr, d.uncleanReplica = without(d.isr, id), without(d.elr, id), id
		if isLast || d.m.elrEnabled {
			d.lastKnown = append(without(d.lastKnown, id), id)
		}
	}
	if !hadAll && newDisk && d.leader == noBrokerID && !slices.Contains(d.lastKnown, id) {
		if d.disks[id] > unknownDisk {
			d.disks[id] = lostDisk
		} else { // a second disk change may have restored the original disk
			d.disks[id] = unknownDisk
		}
	}
}

func (d *partitionChange) hasSameDisk(id int32) bool { return d.disks[id] == d.m.brokers[id].disk }

func (d *partitionChange) mayHaveRecords(id int32) bool {
	return d.hasSameDisk(id) || d.disks[id] == unknownDisk
}

// allDisksLost reports whether all replicas have lost their disks.
func (d *partitionChange) allDisksLost() bool {
	return !slices.ContainsFunc(d.replicas, func(id int32) bool {
		return d.disks[id] != lostDisk && (!slices.Contains(d.lastKnown, id) || d.mayHaveRecords(id))
	})
}

// recordDisks records the current disk of new replicas and of those that have all committed
// records.
func (d *partitionChange) recordDisks() {
	for _, id := range d.replicas {
		if slices.Contains(slices.Concat(d.isr, d.previous.isr, d.previous.elr), id) || !slices.Contains(d.previous.replicas, id) {
			d.disks[id] = d.m.brokers[id].disk
		} else if d.disks[id] == lostDisk && d.leader != noBrokerID {
			d.disks[id] = unknownDisk
		}
	}
	for _, id := range without(d.previous.replicas, d.replicas...) {
		delete(d.disks, id)
	}
}
