package ledger

// truncation is a journal entry that truncates or resets a log.
type truncation struct {
	commit uint64
	end    int64
	runs   int // how many of the log's Runs precede it
}

// SyncedEnd returns the offset up to which a log's current records survive any power loss. h must
// be the durable image of a disk, and written what a process would read. The result excludes large
// appends that the journal has not declared synced (rule J13), and records after a truncation that
// is not synced. It includes evicted records, which the object store has.
func (h DiskContents) SyncedEnd(number uint64, written DiskContents) int64 {
	log := h.Logs[number]
	end := log.End
	if len(log.unsyncedBatches) > 0 {
		end = min(end, max(log.unsyncedBatches[0].base, log.LocalStart))
	}
	if current := written.Logs[number]; current != nil {
		for _, t := range current.truncations {
			if t.commit > h.lastCommit {
				end = min(end, t.end)
			}
		}
	}
	return end
}

// ForgetFrom records that a fault may have lost the partition's records from the offset on, as the
// guarantees allow. Each of them may be gone, or be found again like a record that was never
// acknowledged. Earlier records are still required.
func (l *Ledger) ForgetFrom(name Partition, offset int64) {
	p := l.stateOf(name)
	p.losses++
	p.ackedEnd, p.readEnd, p.start = min(p.ackedEnd, offset), min(p.readEnd, offset), min(p.start, offset)
	p.slots = p.slots[:min(offset, int64(len(p.slots)))]
	for _, producer := range l.producers {
		if producer.Partition != name {
			continue
		}
		for number, at := range producer.offsets {
			if at >= offset {
				producer.offsets[number] = -1
			}
		}
	}
}

// CheckDeletionsSynced checks that the durable image of the only broker's disk has every log start
// offset that DeleteRecords has confirmed.
func (l *Ledger) CheckDeletionsSynced(held DiskContents) {
	for _, name := range l.Partitions() {
		p := l.partitions[name]
		log := held.find(name.String(), p.topicID, p.hasTopicID)
		if p.confirmedStart > 0 && (log == nil || log.Start < p.confirmedStart) {
			l.reportf("DeletedRecordsBack", "%s: DeleteRecords confirmed log start offset %d, but the synced log is %v",
				name, p.confirmedStart, log)
		}
	}
}
