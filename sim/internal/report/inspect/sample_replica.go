package inspect

import (
	"fmt"
	"path"
	"slices"
	"sort"
	"strings"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/report/synced"
)

// brokerSample is what a broker had at the last sample.
type brokerSample struct {
	machine     *machine.Broker
	delivered   uint64
	incarnation int
	hasLostData bool
	isUp        bool
	open        map[*replica.Partition]replicaVersion
	disk        synced.Tracker
	rewritten   []string // the partitions that have lost or renamed a segment file since
}

// replicaVersion changes whenever a replicaState does, and is cheaper to compute.
type replicaVersion struct {
	start, localStart, end, syncedEnd, durableEnd, highWatermark, lastStable, tieredEnd record.Offset

	leader, partitionEpoch int32
	epoch                  record.LeaderEpoch
	isLeader               bool
	corruptOffsets         record.Offset
	problem                string
}

func (r *Recorder) sampleReplicas(s *brokerSample, b *machine.Broker) {
	isNewProcess := s.machine != b || s.incarnation != b.Node.Incarnation()
	hasLostData := b.HasNewDisk || !b.HasAllData()
	if isNewProcess || !b.Alive() && (r.hasNewFault || hasLostData != s.hasLostData) {
		*s = brokerSample{
			machine: b, incarnation: b.Node.Incarnation(), hasLostData: hasLostData,
			open: make(map[*replica.Partition]replicaVersion),
		}
		r.sampleDisk(b)
	}
	if s.delivered == b.Node.Delivered || !b.Alive() {
		return
	}
	s.disk.Update(b.Disk)
	count := 0
	for p := range b.Replicas {
		count++
		version, isRewritten := versionOf(b, p), slices.Contains(s.rewritten, p.Log.Name)
		was, isKnown := s.open[p]
		version.syncedEnd = s.disk.End(p.Log, was.syncedEnd)
		if !isKnown || was != version || isRewritten {
			s.open[p] = version
			r.sampleReplica(b, p, &version, isRewritten || !isKnown)
		}
	}
	if b.Up && !b.Stopping && (count != len(s.open) || !s.isUp) {
		r.dropDeleted(s, b)
	}
	s.delivered, s.isUp, s.rewritten = b.Node.Delivered, b.Up, nil
}

// dropDeleted records the replicas that a running broker no longer has.
func (r *Recorder) dropDeleted(s *brokerSample, b *machine.Broker) {
	for p := range s.open {
		if b.Replica(view.KeyOfLog(p.Log)) != p {
			delete(s.open, p)
		}
	}
	for _, l := range r.Logs {
		if history := l.replicas[b.ID]; history != nil && history.last().Role != roleMissing && b.Log(l.key) == nil {
			r.setReplica(l, missingReplica(b.ID))
		}
	}
}

func versionOf(b *machine.Broker, p *replica.Partition) replicaVersion {
	v := replicaVersion{
		start: p.Log.Start(), localStart: p.Log.LocalStart(), end: p.Log.End(), durableEnd: p.Log.DurableEnd(),
		highWatermark: p.HighWatermark(), lastStable: p.Log.LastStableOffset(p.HighWatermark()), tieredEnd: -1,
		partitionEpoch: p.PartitionEpoch(), isLeader: p.IsLeader(),
	}
	v.leader, v.epoch = p.Leader()
	for _, corrupt := range p.Log.CorruptRanges() {
		v.corruptOffsets += corrupt[1] - corrupt[0]
	}
	if p.Log.IsCorrupt() && p.RepairDelay() != "" {
		v.problem = "the repair has stalled: " + p.RepairDelay()
	}
	if tier := b.Process.Tier(); tier != nil && p.Log.Config().Tiered {
		status, _ := tier.Status(p)
		v.tieredEnd = status.TieredEnd
		if status.Err != nil {
			v.problem = "tiering has stalled: " + status.Err.Error()
		}
	}
	return v
}

func (r *Recorder) sampleReplica(b *machine.Broker, p *replica.Partition, v *replicaVersion, readsFiles bool) {
	l := r.log(p.Log.TopicID, p.Topic, p.ID)
	s := replicaState{compacted: l.lastReplica(b.ID).compacted, Replica: Replica{
		Broker: b.ID, Role: roleFollower, Leader: v.leader, LeaderEpoch: int32(v.epoch), ISR: sorted(p.ISR()),
		LogStart: int64(v.start), LocalStart: int64(v.localStart), LogEnd: int64(v.end),
		SyncedEnd: int64(v.syncedEnd), DurableEnd: int64(v.durableEnd),
		HighWatermark: int64(v.highWatermark), LastStableOffset: int64(v.lastStable), TieredEnd: int64(v.tieredEnd),
		Epochs: epochsOf(p.Log), Problem: v.problem,
	}}
	if v.isLeader {
		s.Role = roleLeader
	}
	for _, corrupt := range p.Log.CorruptRanges() {
		s.Corrupt = append(s.Corrupt, [2]int64{int64(corrupt[0]), int64(corrupt[1])})
	}
	for producer, first := range p.Log.OpenTransactions {
		s.transactions = append(s.transactions, Transaction{ProducerID: producer, Partition: l.Name, FirstOffset: int64(first)})
	}
	if n, _ := slices.BinarySearch(s.compacted, s.LogEnd); n < len(s.compacted) { // the log was truncated
		s.compacted = s.compacted[:n]
	}
	if readsFiles && p.Log.CleanEnd() > v.localStart && !p.Log.IsCorrupt() {
		s.compacted = compactedOffsets(b, p.Log)
	}
	r.setReplica(l, s)
}

func epochsOf(log *storage.Log) (all []EpochStart) {
	for offset := log.Start(); offset < log.End(); {
		epoch := log.Epochs().At(offset)
		all = append(all, EpochStart{int32(epoch), int64(offset)})
		offset += record.Offset(sort.Search(int(log.End()-offset), func(i int) bool {
			return log.Epochs().At(offset+record.Offset(i)) != epoch
		}))
	}
	return all
}

// maxCompactedOffsets bounds the search for gaps, because scenarios import logs with huge ones.
const maxCompactedOffsets = 1 << 14

// compactedOffsets returns the last offsets of the log's compacted part that no segment file has.
func compactedOffsets(b *machine.Broker, log *storage.Log) (missing []int64) {
	image, isStored := b.PeekDisk(), make(map[int64]bool)
	for _, name := range image.Files() {
		if _, isSegment := view.SegmentBase(name); !isSegment || path.Dir(name) != log.Name {
			continue
		}
		file, _ := image.Read(name)
		for batch := range ledger.IntactBatches(file) {
			// A batch that cannot be decompressed has no readable record.
			_ = ledger.ReadBatches(file[batch.Position:][:batch.Size], func(offset int64, _ []byte) { isStored[offset] = true })
		}
	}
	end := min(log.CleanEnd(), log.End())
	for offset := max(log.LocalStart(), end-maxCompactedOffsets); offset < end; offset++ {
		if !isStored[int64(offset)] {
			missing = append(missing, int64(offset))
		}
	}
	return missing
}

// sampleDisk records the logs that a process would recover, as the ledger's own parser reads them. That
// yields no leader epochs, so offsets keep the epochs that the last process had for them.
func (r *Recorder) sampleDisk(b *machine.Broker) {
	contents, err := ledger.NewReader().Read(b.PeekDisk())
	var disk synced.Tracker
	disk.Update(b.Disk)
	stored, numbers := make(map[view.LogKey]*ledger.Log), make(map[view.LogKey]uint64)
	for number, log := range contents.Logs {
		key := view.LogKey{Topic: log.Topic, Partition: log.Partition}
		if stored[key] == nil || log.End > stored[key].End {
			stored[key], numbers[key] = log, number
		}
	}
	for _, l := range r.Logs {
		was, s := l.lastReplica(b.ID), missingReplica(b.ID)
		if log := stored[l.key]; log != nil {
			s.Role, s.LogStart, s.LocalStart, s.LogEnd = roleOnDisk, log.Start, max(log.Start, log.LocalStart), log.End
			s.SyncedEnd, s.compacted = min(max(disk.Stored(numbers[l.key]).End, s.LocalStart), log.End), was.compacted
			s.Epochs = slices.DeleteFunc(append(slices.Clone(was.Epochs), EpochStart{-1, was.LogEnd}),
				func(e EpochStart) bool { return e.Offset >= log.End })
		} else if was.Role == roleMissing {
			continue
		}
		if err != nil {
			s.Problem = "the journal is damaged: " + err.Error()
		}
		r.setReplica(l, s)
	}
}

func (l *Log) lastReplica(broker int32) replicaState {
	if history := l.replicas[broker]; history != nil {
		return history.last()
	}
	return missingReplica(broker)
}

// setReplica records a replica's state, and an event for each change.
func (r *Recorder) setReplica(l *Log, now replicaState) {
	id, was := now.Broker, l.lastReplica(now.Broker)
	if l.replicas[id] == nil {
		l.replicas[id], l.brokers = new(track[replicaState]), sorted(append(l.brokers, id))
	}
	l.replicas[id].set(r, now)
	r.addReplicaEvents(l, was, now)
	if now.Role == roleLeader && l.holdsOffsets() {
		r.replayOffsets(l, &now.Replica)
	}
}

func (r *Recorder) addReplicaEvents(l *Log, was, now replicaState) {
	id := now.Broker
	addRange := func(kind Kind, of *replicaState, verb string, first, end int64, rest ...string) {
		if first >= 0 && first < end {
			b := l.batchAt(of.epochAt(first), first)
			what := formatOffsets(first, end)
			if b != nil && b.marker != "" && b.End == end {
				what = "the " + b.marker + " marker at " + what
			}
			r.addOfRecord(l, kind, b, first, fmt.Sprintf("broker %d %s %s of %s%s", id, verb, what, l.Name, strings.Join(rest, "")))
		}
	}
	if now.Leader >= 0 && (now.Leader != was.Leader || now.LeaderEpoch != was.LeaderEpoch) {
		r.addOfLog(l, KindReplica, "broker %d learns that broker %d leads %s in epoch %d", id, now.Leader, l.Name, now.LeaderEpoch)
	}
	isOpen := now.DurableEnd >= 0 && was.DurableEnd >= 0
	switch {
	case !isOpen:
		addRange(KindLoss, &was, "no longer has", max(now.LogEnd, was.LogStart), was.LogEnd)
	case now.LogEnd < was.LogEnd:
		addRange(KindLoss, &was, "truncates", now.LogEnd, was.LogEnd)
	case now.Role == roleLeader:
		addRange(KindReplica, &now, "appends", was.LogEnd, now.LogEnd)
	default:
		addRange(KindReplica, &now, "copies", max(was.LogEnd, now.LocalStart), now.LogEnd)
	}
	if isOpen {
		addRange(KindReplica, &now, "syncs", max(was.SyncedEnd, now.LocalStart), now.SyncedEnd)
		assumed := synced.FirstNewlyAssumed(was.SyncedEnd, was.DurableEnd, now.SyncedEnd)
		addRange(KindReplica, &now, "considers", assumed, now.DurableEnd, " durable without a sync")
		addRange(KindReplica, &was, "deletes", was.LogStart, now.LogStart)
		addRange(KindReplica, &now, "evicts", max(was.LocalStart, now.LogStart), now.LocalStart)
		addRange(KindReplica, &now, "has uploaded", was.TieredEnd, now.TieredEnd)
	}
	switch {
	case !isOpen || now.HighWatermark == was.HighWatermark:
	case now.Role == roleLeader && now.HighWatermark > was.HighWatermark:
		addRange(KindReplica, &now, "commits", was.HighWatermark, now.HighWatermark)
	default:
		r.addOfLog(l, KindReplica, "broker %d moves its high watermark of %s from %d to %d",
			id, l.Name, was.HighWatermark, now.HighWatermark)
	}
	if removed := len(now.compacted) - len(was.compacted); removed > 0 {
		first := now.compacted[slices.IndexFunc(now.compacted, func(offset int64) bool { return !was.isCompacted(offset) })]
		text := fmt.Sprintf("broker %d compacts %s, which removes %d of its records", id, l.Name, removed)
		r.addOfRecord(l, KindReplica, l.batchAt(now.epochAt(first), first), first, text)
	}
	if now.Problem != was.Problem && now.Problem != "" {
		r.addOfLog(l, KindReplica, "%s on broker %d: %s", l.Name, id, now.Problem)
	}
}
