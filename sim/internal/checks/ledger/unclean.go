package ledger

import (
	"cmp"
	"iter"
	"slices"

	"barnabas/sim/internal/checks/violation"
)

// AdoptLog records that an unclean election has made a disk's log of the partition authoritative. The
// log may have records that were deleted elsewhere. AdoptLog returns the first offset at which it
// ends or lacks an acknowledged or consumed record, for ForgetFrom.
func (l *Ledger) AdoptLog(name Partition, held DiskContents) int64 {
	p := l.stateOf(name)
	log := held.find(name.String(), p.topicID, p.hasTopicID)
	if log == nil {
		log = &Log{}
	}
	// A deletion elsewhere has also removed the objects, so only local records can return (C10).
	local := max(log.Start, log.LocalStart)
	p.confirmedStart, p.start = min(p.confirmedStart, log.Start), min(p.start, local)
	if missing := p.firstMissing(log.Runs, local); missing >= 0 {
		return min(missing, log.End)
	}
	return log.End
}

// RequiredFrom returns the acknowledged or consumed records of the partition that a disk has, from
// the offset on. Each run has one record.
func (l *Ledger) RequiredFrom(name Partition, from int64, held DiskContents) (runs []Run) {
	p := l.stateOf(name)
	log := held.find(name.String(), p.topicID, p.hasTopicID)
	if log == nil {
		return nil
	}
	for one := range singleRecords(log.Runs) {
		if at := one.Base; at >= max(from, log.Start, log.LocalStart) && at < min(log.End, int64(len(p.slots))) &&
			p.slots[at].known && p.slots[at].value == one.First {
			runs = append(runs, one)
		}
	}
	return runs
}

// singleRecords splits the runs into runs of one record.
func singleRecords(runs []Run) iter.Seq[Run] {
	return func(yield func(Run) bool) {
		for _, run := range runs {
			for i := range run.Count {
				if !yield(Run{run.Base + int64(i), Value{run.First.Producer, run.First.Number + uint32(i)}, 1}) {
					return
				}
			}
		}
	}
}

// CheckSetAside checks that the files of a disk, or the store, still have the result of RequiredFrom,
// except for the offsets that deletions or retention may have passed. It reports the result.
func (c *Copies) CheckSetAside(lost []Run, image Image, who string) bool {
	found := make(map[Run]bool)
	add := func(runs []Run) {
		for one := range singleRecords(runs) {
			found[one] = true
		}
	}
	for o := range c.objects {
		add(o.Runs)
	}
	for _, name := range image.Files() {
		if MayHoldCopies(name) {
			file, _ := image.Read(name)
			add(c.RecordsFrom(file, 0))
		}
	}
	missing := slices.DeleteFunc(slices.Clone(lost), func(r Run) bool { return found[r] })
	if len(missing) == 0 {
		return true
	}
	last := slices.MaxFunc(missing, func(a, b Run) int { return cmp.Compare(a.Base, b.Base) })
	name := c.ledger.producers[last.First.Producer].Partition
	_, isReleased := c.ledger.mayStartAt(c.ledger.stateOf(name), last.Base+1)
	if !isReleased {
		c.ledger.reportf("LastCopyRemoved", "%s offset %d was lost in an unclean election, and %s removed it without setting it aside",
			name, violation.Offset(last.Base), who)
	}
	return isReleased
}
