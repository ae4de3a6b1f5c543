package replicas

// The model knows of a partition what its metadata say, and on which disk each replica has its records.

import (
	"maps"
	"slices"
)

// disk numbers the disks of one broker, from 1 on.
type disk int

const (
	unknownDisk disk = 0
	lostDisk    disk = -1 // the replica has nothing
)

type partition struct {
	topic                      string
	index                      int32
	replicas, adding, removing []int32
	isr, elr, lastKnown        []int32
	leader, epoch              int32
	version                    int32 // the partition epoch
	recovering                 bool  // the leader was elected without having all records
	disks                      map[int32]disk
}

func (p *partition) isMoving() bool { return len(p.adding)+len(p.removing) > 0 }

// isEligible says whether the replica has all committed records.
func (p *partition) isEligible(id int32) bool {
	return slices.Contains(p.isr, id) || len(p.isr) == 0 && slices.Contains(p.elr, id)
}

// isAs says whether nothing differs, apart from the epochs.
func (p *partition) isAs(q *partition) bool {
	return p.leader == q.leader && p.recovering == q.recovering && maps.Equal(p.disks, q.disks) && slices.EqualFunc(
		[][]int32{p.replicas, p.adding, p.removing, p.isr, p.elr, p.lastKnown},
		[][]int32{q.replicas, q.adding, q.removing, q.isr, q.elr, q.lastKnown}, slices.Equal)
}

// draft is the next state of a partition.
type draft struct {
	partition
	m         *model
	was       *partition
	barred    int32 // may not lead
	chosen    int32 // leads, whatever it has
	withdrawn int32 // may have lost records
	confirmed bool  // the leader has asked for this ISR, so the partition epoch rises in any case
}

func (m *model) draft(p *partition) *draft {
	d := &draft{partition: *p, m: m, was: p, barred: nobody, chosen: nobody, withdrawn: nobody}
	d.disks = maps.Clone(p.disks)
	return d
}

// commit applies the rules that hold for every change, and makes the draft the partition's state.
func (d *draft) commit() {
	d.endMove()
	if d.m.hasEligible {
		d.elr = where(without(d.replicas, d.isr...), func(id int32) bool {
			return id != d.withdrawn && (slices.Contains(d.was.isr, id) || slices.Contains(d.elr, id))
		})
	}
	d.elect()
	d.trimEligible()
	if d.leader != d.was.leader || !hasAll(d.replicas, d.was.replicas) {
		d.epoch++
	}
	if d.confirmed || !d.isAs(d.was) {
		d.version++
		d.noteDisks()
		*d.was = d.partition
	}
}

// endMove ends a move that nothing holds up (rule S16).
func (d *draft) endMove() {
	stay, isr := without(d.replicas, d.removing...), without(d.isr, d.removing...)
	shrinks := len(isr) < len(d.isr)
	switch {
	case len(isr) == 0, !hasAll(isr, without(d.adding, d.removing...)):
	case len(d.adding) < len(d.removing) && !hasAll(isr, stay):
	case shrinks && len(isr) < min(d.m.minISROf(d.topic), len(stay)):
	case shrinks && slices.ContainsFunc(isr, func(id int32) bool { return d.m.brokers[id].unheard }):
	default:
		d.replicas, d.isr, d.adding, d.removing = stay, isr, nil, nil
	}
}

// elect keeps the leader if it may lead. Else the first replica leads that has all records, or that the partition waits for (rule S10).
func (d *draft) elect() {
	mayLead := func(id int32) bool { return id != nobody && id != d.barred && d.m.serves(id) }
	heirs := d.m.roomFirst(where(where(append([]int32{d.leader}, d.replicas...), mayLead), d.isEligible))
	if len(d.isr)+len(d.elr) == 0 {
		heirs = where(where(d.replicas, mayLead), func(id int32) bool { return slices.Contains(d.lastKnown, id) && d.hasItsDisk(id) || d.isEmpty() })
	}
	if slices.Contains(d.replicas, d.chosen) {
		heirs = []int32{d.chosen}
	}
	switch d.leader = append(heirs, nobody)[0]; {
	case d.leader == nobody:
	case !d.isEligible(d.leader):
		d.isr, d.elr, d.recovering = []int32{d.leader}, nil, true
	case len(d.isr) == 0:
		d.isr = []int32{d.leader}
	}
}

// trimEligible forgets eligible replicas once the ISR can commit without them.
func (d *draft) trimEligible() {
	d.elr = without(d.elr, d.isr...)
	if len(d.isr) >= min(d.m.minISROf(d.topic), len(d.replicas)-len(d.adding)) {
		d.elr = nil
	}
	if d.leader != nobody || len(d.isr) > 0 && !d.m.hasEligible {
		d.lastKnown = nil
	} else if len(d.isr)+len(d.lastKnown) == 0 && d.was.leader != nobody {
		d.lastKnown = []int32{d.was.leader}
	}
}

// withdraw is what a registration does to a replica that may have lost records. The last one that had all stays, if it has its disk.
func (d *draft) withdraw(id int32, newDisk bool) {
	hadAll := slices.Contains(d.isr, id) || slices.Contains(d.elr, id)
	isLast := len(d.isr)+len(d.elr) == 1
	if hadAll && (newDisk || !isLast) {
		d.isr, d.elr, d.withdrawn = without(d.isr, id), without(d.elr, id), id
		if isLast || !newDisk && d.m.hasEligible {
			d.lastKnown = append(without(d.lastKnown, id), id)
		}
	}
	if !hadAll && newDisk && d.leader == nobody && !slices.Contains(d.lastKnown, id) {
		if d.disks[id] > unknownDisk {
			d.disks[id] = lostDisk
		} else { // a second change of disks may have brought the first one back
			d.disks[id] = unknownDisk
		}
	}
}

func (d *draft) hasItsDisk(id int32) bool { return d.disks[id] == d.m.brokers[id].disk }

func (d *draft) mayHaveRecords(id int32) bool { return d.hasItsDisk(id) || d.disks[id] == unknownDisk }

// isEmpty says whether all replicas have lost their disks.
func (d *draft) isEmpty() bool {
	return !slices.ContainsFunc(d.replicas, func(id int32) bool {
		return d.disks[id] != lostDisk && (!slices.Contains(d.lastKnown, id) || d.mayHaveRecords(id))
	})
}

// noteDisks notes the present disk of new replicas, and of those that have all records.
func (d *draft) noteDisks() {
	for _, id := range d.replicas {
		if slices.Contains(slices.Concat(d.isr, d.was.isr, d.was.elr), id) || !slices.Contains(d.was.replicas, id) {
			d.disks[id] = d.m.brokers[id].disk
		} else if d.disks[id] == lostDisk && d.leader != nobody {
			d.disks[id] = unknownDisk
		}
	}
	for _, id := range without(d.was.replicas, d.replicas...) {
		delete(d.disks, id)
	}
}
