package ledger

// This file keeps former exported names compiling.

// Deprecated: Use ProducerClass.
type Class = ProducerClass

// Deprecated: Use CommitTracker.
type Commits = CommitTracker

// Deprecated: Use Check.
func (k *CompactionChecker) Judge(read []KeyedRecord, after int64, violate func(invariant, detail string)) bool {
	return k.Check(read, after, violate)
}

// Deprecated: Use FindUncompacted.
func (k *CompactionChecker) Left(read []KeyedRecord, deletesFrom, to int64) string {
	return k.FindUncompacted(read, deletesFrom, to)
}

// Deprecated: Use CheckRetry.
func (k *CompactionChecker) Repeated(before, again int64, violate func(invariant, detail string)) {
	k.CheckRetry(before, again, violate)
}

// Deprecated: Use RecordWrite.
func (k *CompactionChecker) Wrote(r KeyedRecord, wall int64) { k.RecordWrite(r, wall) }

// Deprecated: Use RecordAssignment.
func (g *Group) Assigned(generation int32, parts map[Partition]string) {
	g.RecordAssignment(generation, parts)
}

// Deprecated: Use CheckStartOffset.
func (g *Group) Begins(member string, p Partition, offset int64) {
	g.CheckStartOffset(member, p, offset)
}

// Deprecated: Use CheckCommit.
func (g *Group) Committed(atSend GroupSnapshot, member string, generation int32, stays, fenced bool) {
	g.CheckCommit(atSend, member, generation, stays, fenced)
}

// Deprecated: Use CheckJoin.
func (g *Group) Joined(atSend GroupSnapshot, member string, generation int32) {
	g.CheckJoin(atSend, member, generation)
}

// Deprecated: Use SetOwnerInvariant.
func (g *Group) Judges(name string) { g.SetOwnerInvariant(name) }

// Deprecated: Use CheckOwnership.
func (g *Group) Keeps(member string, sentAt, now int64, parts []Partition, proves bool) {
	g.CheckOwnership(member, sentAt, now, parts, proves)
}

// Deprecated: Use Snapshot.
func (g *Group) Now() GroupSnapshot { return g.Snapshot() }

// Deprecated: Use CheckAssignment.
func (g *Group) Owns(atSend GroupSnapshot, member string, generation int32, parts []Partition) {
	g.CheckAssignment(atSend, member, generation, parts)
}

// Deprecated: Use RecordCommit.
func (g *Group) Took(member string, sentAt, ackedAt int64, p Partition) {
	g.RecordCommit(member, sentAt, ackedAt, p)
}

// Deprecated: Use DiskContents.
type Holding = DiskContents

// Deprecated: Use CompactionChecker.
type Keyed = CompactionChecker

// Deprecated: Use OffsetBounds.
type Known = OffsetBounds

// Deprecated: Use RequestDeleteRecords.
func (l *Ledger) AskDelete(p Partition, before int64) { l.RequestDeleteRecords(p, before) }

// Deprecated: Use RequestDeleteAllRecords.
func (l *Ledger) AskDeleteAll(name Partition) (ended func(before int64)) {
	return l.RequestDeleteAllRecords(name)
}

// Deprecated: Use ConfirmDeleteRecords.
func (l *Ledger) Deleted(p Partition, before int64) { l.ConfirmDeleteRecords(p, before) }

// Deprecated: Use CheckFinalRead.
func (l *Ledger) Finish(read func(Partition) (from, to int64)) { l.CheckFinalRead(read) }

// Deprecated: Use RecordProducerID.
func (l *Ledger) GiveID(id int64) { l.RecordProducerID(id) }

// Deprecated: Use MarkPartitionDeleted.
func (l *Ledger) Gone(p Partition) { l.MarkPartitionDeleted(p) }

// Deprecated: Use HasProducerID.
func (l *Ledger) HasID(id int64) bool { return l.HasProducerID(id) }

// Deprecated: Use HasAllAcked.
func (l *Ledger) Holds(held DiskContents) bool { return l.HasAllAcked(held) }

// Deprecated: Use IsTopicDeleted.
func (l *Ledger) IsGone(topic [16]byte) bool { return l.IsTopicDeleted(topic) }

// Deprecated: Use CheckDisk.
func (l *Ledger) JudgeDisk(who string, held DiskContents) { l.CheckDisk(who, held) }

// Deprecated: Use CheckDiskPartitions.
func (l *Ledger) JudgeDiskOf(who string, held DiskContents, inSync func(Partition) bool) {
	l.CheckDiskPartitions(who, held, inSync)
}

// Deprecated: Use CheckTimestampLookup.
func (l *Ledger) JudgeLookUp(name Partition, stamp, offset, gotTimestamp, start int64) {
	l.CheckTimestampLookup(name, stamp, offset, gotTimestamp, start)
}

// Deprecated: Use CheckTimestampQuery.
func (l *Ledger) JudgeTime(name Partition, time, offset, gotTimestamp int64, before OffsetBounds, start int64) {
	l.CheckTimestampQuery(name, time, offset, gotTimestamp, before, start)
}

// Deprecated: Use Bounds.
func (l *Ledger) Known(name Partition) OffsetBounds { return l.Bounds(name) }

// Deprecated: Use SetTopicID.
func (l *Ledger) Made(p Partition, topic [16]byte) { l.SetTopicID(p, topic) }

// Deprecated: Use BeginFinalRead.
func (l *Ledger) ReadAgain() { l.BeginFinalRead() }

// Deprecated: Use MarkTopicDeleted.
func (l *Ledger) Remove(topic [16]byte) { l.MarkTopicDeleted(topic) }

// Deprecated: Use SetRetention.
func (l *Ledger) Retains(p Partition, r Retention) { l.SetRetention(p, r) }

// Deprecated: Use CheckLogStart.
func (l *Ledger) SeeStart(name Partition, start int64) { l.CheckLogStart(name, start) }

// Deprecated: Use SampleTimestamp.
func (l *Ledger) Stamp(name Partition, draw uint64) (stamp int64, ok bool) {
	return l.SampleTimestamp(name, draw)
}

// Deprecated: Use TimestampAt.
func (l *Ledger) StampOf(name Partition, offset int64) (stamp int64, ok bool) {
	return l.TimestampAt(name, offset)
}

// Deprecated: Use TopicID.
func (l *Ledger) Topic(p Partition) (id [16]byte, ok bool) { return l.TopicID(p) }

// Deprecated: Use NewCompactionChecker.
func NewKeyed() *CompactionChecker { return NewCompactionChecker() }

// Deprecated: Use GenerationPartition.
type Part = GenerationPartition

// Deprecated: Use GroupSnapshot.
type Told = GroupSnapshot

// Deprecated: Use RedundantRanges.
func Twice(image Image) (all []Range) { return RedundantRanges(image) }

// Deprecated: Use IntactCheckpoints.
func WholeCheckpoints(image Image) (whole [][]byte) { return IntactCheckpoints(image) }
