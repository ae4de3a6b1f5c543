package ledger

import (
	"fmt"
	"strings"

	"barnabas/sim/internal/checks/violation"
)

// CheckDisk checks that a disk image has every record that was acknowledged or consumed. An in-sync
// replica must hold each at its offset, in a batch with a valid CRC, in the journal or in a segment
// file. Neither side of the comparison relies on the broker: one comes from the wire, and the other
// from the bytes on disk.
func (l *Ledger) CheckDisk(who string, held DiskContents) {
	l.CheckDiskPartitions(who, held, func(Partition) bool { return true })
}

// CheckDiskPartitions checks that a disk image has every acknowledged or consumed record of the
// partitions for which inSync returns true. See CheckDisk.
func (l *Ledger) CheckDiskPartitions(who string, held DiskContents, inSync func(Partition) bool) {
	for _, name := range l.Partitions() {
		if !inSync(name) {
			continue
		}
		p := l.partitions[name]
		log := held.find(name.String(), p.topicID, p.hasTopicID)
		from := p.start
		if log != nil {
			l.CheckLogStart(name, log.Start)
			from = max(from, p.start)
		}
		end := max(p.ackedEnd, p.readEnd)
		if end <= from {
			continue
		}
		if log == nil || log.End < end {
			l.reportf("AckedOnDisk", "%s has %s of %s, but offset %d was %s%s",
				who, log.describeRange(), name, violation.Offset(end-1), obligationText(p.ackedEnd == end),
				held.describeUnsynced(name))
			continue
		}
		if missing := p.firstMissing(log.Runs, from); missing >= 0 {
			l.reportf("AckedOnDisk", "%s has %s of %s, but lacks the record at offset %d, which was %s%s",
				who, log.describeRange(), name, violation.Offset(missing), obligationText(p.slots[missing].acked),
				held.describeUnsynced(name))
		}
	}
}

// describeUnsynced returns a clause that explains why a process would see more of the partition than
// d has, or "".
func (d *DiskContents) describeUnsynced(p Partition) string {
	const maxNamed = 2
	if d.Unsynced == nil {
		return ""
	}
	files := d.Unsynced(p)
	if len(files) == 0 {
		return ""
	}
	if len(files) > maxNamed {
		files = append(files[:maxNamed], fmt.Sprintf("and %d more", len(files)-maxNamed))
	}
	return "; that is what would survive a power loss. Not synced: " + strings.Join(files, ", ")
}

// firstMissing returns the first required offset at or after from that is in none of the runs, or
// -1.
func (p *partitionState) firstMissing(runs []Run, from int64) int64 {
	end := int64(len(p.slots))
	found := make([]bool, max(end-from, 0))
	for _, run := range runs {
		first := max(run.Base, from)
		for offset := first; offset < min(run.Base+int64(run.Count), end); offset++ {
			v := Value{run.First.Producer, run.First.Number + uint32(offset-run.Base)}
			if p.slots[offset].value == v {
				found[offset-from] = true
			}
		}
	}
	for i, ok := range found {
		if s := p.slots[from+int64(i)]; !ok && (s.acked || s.read) {
			return from + int64(i)
		}
	}
	return -1
}

// obligationText explains why a record must exist.
func obligationText(acked bool) string {
	if acked {
		return "acknowledged"
	}
	return "read by a consumer"
}

// describeRange describes the offsets that a disk has of an incomplete log.
func (l *Log) describeRange() string {
	switch {
	case l == nil || l.Start >= l.End:
		return "nothing"
	case l.Start == l.End-1:
		return fmt.Sprintf("only offset %d", l.Start)
	default:
		return fmt.Sprintf("only offsets %d to %d", l.Start, l.End-1)
	}
}
