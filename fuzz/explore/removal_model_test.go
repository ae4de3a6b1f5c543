package explore_test

import (
	"fmt"
	"slices"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/fuzz/explore"
)

// removal is a partition on three brokers whose records can be corrupted, repaired, deleted and set
// aside, and whose metadata can be rebuilt. As in ranking, appends are durable at once and only the
// current leader commits. Replicas compare only offsets and epochs; the invariants see the records.
type removal struct {
	replicas [3]removalReplica
	epoch    int32
	left     removalBounds
	flaw     removalFlaw
	appended int8
	setAside recordSet

	// An unclean election or a rebuilt quorum starts a new history, and resets these two.
	committed      replicaLog
	confirmedStart int8 // the highest log start offset that DeleteRecords has confirmed

	everCommitted, deleted recordSet
	highestStart           int8 // of any leader
}

// removalBounds are the limited steps that are left.
type removalBounds struct{ records, elections, corruptions, deletions, unclean, rebuilds int8 }

type removalReplica struct {
	replicaLog
	epoch      int32 // the leader epoch that it has learned
	epochStart int8  // if it leads
	leads      bool  // in its epoch
	isElected  bool  // in the current epoch
	isMember   bool  // of the ISR or the ELR
}

// removalFlaw is a rule or an assumption that is left out. The zero value is none.
type removalFlaw int8

const (
	repairsFromAnyEpoch removalFlaw = iota + 1
	truncatesAtCorruption
	truncatesWithoutCopy
	confirmsDeletionAlone
	joinsWithoutDeletion
	trustsDeletedOffsets
	trustsEmptyLog
	rebuildsWithoutGap
	rebuildsWithoutClock
	electsWithoutDeletion
	trustsRebuiltISR
	ignoresDeletedEpoch
	yieldsWithoutWaiting
	trustsCaughtUpEpoch

	lacksHighWatermark // a corrupt log that has the only copy of a record does not know that it committed
)

// removalSteps are the steps of a replica. One that is not possible changes nothing. Some steps
// are tried for each offset or broker n.
var removalSteps = []struct {
	name    string
	choices int
	take    func(w *removal, r *removalReplica, n int8)
}{
	corruptionStep: {"is corrupted at offset", maxRecords, (*removal).corrupt},
	{"repairs offset", maxRecords, (*removal).repair},
	{"is elected from the ISR", 1, (*removal).electMember},
	{"wins a log comparison with broker", 3, (*removal).electByComparison},
	{"is elected uncleanly", 1, (*removal).electUnclean},
	{"is absent while the quorum is rebuilt", 1, (*removal).rebuildQuorum},
	{"learns the leader epoch", 1, (*removal).learn},
	{"appends", 1, (*removal).produce},
	{"fetches", 1, (*removal).fetch},
	{"stores its leader's log start and epoch", 1, (*removal).followOffsets},
	{"joins or leaves the ISR", 1, (*removal).toggleMember},
	{"commits", 1, (*removal).commit},
	{"deletes its first record", 1, (*removal).deleteRecord},
	{"confirms the deletion", 1, (*removal).confirmDeletion},
}

// corruptionStep is the only step that may destroy the last copy of a record.
const corruptionStep = 0

func (w *removal) corrupt(r *removalReplica, offset int8) {
	if w.left.corruptions > 0 && r.readable()&r.entries[offset].id != 0 {
		w.left.corruptions--
		r.entries[offset].isCorrupt = true
	}
}

// repair takes the record from any replica, whatever its role (rule S12). If donors differ, it
// takes the wrong one.
func (w *removal) repair(r *removalReplica, offset int8) {
	own := r.entries[offset]
	if !own.isCorrupt {
		return
	}
	if w.flaw == truncatesAtCorruption {
		r.truncate(offset)
		return
	}
	for i := range w.replicas {
		donor := &w.replicas[i]
		e := donor.entries[offset]
		isAccepted := e.epoch == own.epoch || w.flaw == repairsFromAnyEpoch
		if donor.readable()&e.id != 0 && isAccepted && r.entries[offset].id == own.id {
			r.entries[offset] = entry{id: e.id, epoch: own.epoch}
		}
	}
}

func (w *removal) elect(r *removalReplica) {
	w.epoch++
	for i := range w.replicas {
		w.replicas[i].isElected = false
	}
	r.isElected, r.isMember = true, true
}

// electMember may elect a corrupt member too (rule S11).
func (w *removal) electMember(r *removalReplica, _ int8) {
	if w.left.elections > 0 && r.isMember {
		w.left.elections--
		w.elect(r)
	}
}

// electByComparison elects a non-member that BestLog prefers to a member. The replica passes for a
// member too, as one that was restored from a backup would.
func (w *removal) electByComparison(r *removalReplica, n int8) {
	if w.left.elections == 0 || r.isMember || !w.replicas[n].isMember {
		return
	}
	member := w.replicas[n].candidate(true)
	own := r.candidate(true)
	if controller.BestLog(w.reports(r, &w.replicas[n])) != 0 {
		return
	}
	w.left.elections--
	w.elect(r)
	// The controller accepts reports only from replicas that have stopped following earlier leaders.
	w.learn(r, 0)
	w.learn(&w.replicas[n], 0)
	if w.flaw != electsWithoutDeletion {
		r.advanceStart(int8(own.RequiredStart(&member)))
	}
}

// reports returns the logs that the controller compares, beginning with the restored one. If the
// member would yield because it is corrupt, the controller waits for the third replica.
func (w *removal) reports(restored, member *removalReplica) []controller.Candidate {
	logs := []controller.Candidate{restored.candidate(true), member.candidate(true)}
	repaired := slices.Clone(logs)
	repaired[1].Corrupt = false
	if controller.BestLog(logs) == controller.BestLog(repaired) {
		return logs
	}
	for i := range w.replicas {
		third := &w.replicas[i]
		if third == restored || third == member {
			continue
		}
		log := third.candidate(third.isMember)
		if w.flaw != yieldsWithoutWaiting {
			logs = append(logs, log)
		}
		// The high watermark is reported only where it is needed.
		if hasCopy := log.IsMember && !log.Corrupt; !hasCopy && w.flaw != lacksHighWatermark {
			logs[1].HighWatermark = record.Offset(w.committed.end)
		}
	}
	return logs
}

func (w *removal) electUnclean(r *removalReplica, _ int8) {
	if w.left.unclean == 0 || r.isMember {
		return
	}
	w.left.unclean--
	w.committed, w.confirmedStart = replicaLog{}, 0
	for i := range w.replicas {
		w.replicas[i].isMember = false
	}
	w.elect(r)
}

// rebuildQuorum stops all brokers, and continues from the epochs that two of them know (rule S31).
// The surviving metadata may be old, so any replica may be in its ISR.
func (w *removal) rebuildQuorum(absent *removalReplica, _ int8) {
	if w.left.rebuilds == 0 {
		return
	}
	w.left.rebuilds--
	w.epoch, w.committed, w.confirmedStart = 0, replicaLog{}, 0
	for i := range w.replicas {
		r := &w.replicas[i]
		r.leads, r.isElected, r.epochStart = false, false, 0
		r.isMember = true
		if r != absent {
			w.epoch = max(w.epoch, r.epoch)
		}
	}
	// More seconds than elections pass between two recoveries.
	clock := 100 - 10*int32(w.left.rebuilds)
	if w.flaw == rebuildsWithoutClock {
		clock = 0
	}
	if w.flaw != rebuildsWithoutGap {
		w.epoch = metadata.SkipLostEpochs(w.epoch, clock)
	}
}

func (w *removal) learn(r *removalReplica, _ int8) {
	if r.epoch >= w.epoch {
		return
	}
	r.epoch, r.leads, r.epochStart = w.epoch, r.isElected, 0
	if r.leads {
		r.epochStart, r.caughtUp = r.end, r.epoch
	}
}

// leaderOf returns the leader of the replica's epoch, which may have been deposed, or nil.
func (w *removal) leaderOf(r *removalReplica) *removalReplica {
	for i := range w.replicas {
		if leader := &w.replicas[i]; leader.leads && leader.epoch == r.epoch {
			return leader
		}
	}
	return nil
}

func (w *removal) isCurrentLeader(r *removalReplica) bool { return r.leads && r.epoch == w.epoch }

func (w *removal) produce(r *removalReplica, _ int8) {
	if r.leads && w.left.records > 0 {
		r.append(entry{id: 1 << w.appended, epoch: r.epoch})
		w.appended, w.left.records = w.appended+1, w.left.records-1
	}
}

// fetchOutcome is what a follower does with a fetch response.
type fetchOutcome int8

const (
	copiesRecords fetchOutcome = iota
	truncatesLog
	restartsLog
)

// respond decides a fetch as core/api/fetch_follower.go and core/replica/fetcher_response.go do.
func (w *removal) respond(leader, r *removalReplica) (outcome fetchOutcome, offset int8) {
	if r.end < leader.start {
		return restartsLog, leader.start
	}
	predatesRebuild := metadata.WasRebuiltBetween(r.caughtUp, r.epoch) && w.flaw != trustsRebuiltISR
	sharesHistory := r.isMember && !predatesRebuild
	if !r.knowsEpochBefore(r.end) {
		skipsLeadersRecords := r.start > leader.epochStart && w.flaw != trustsRebuiltISR
		mayDiverge := !sharesHistory || skipsLeadersRecords || w.deletedOtherRecords(leader, r)
		mustRestart := r.start > leader.start && mayDiverge && w.flaw != trustsEmptyLog
		if mustRestart || r.end > leader.end {
			return restartsLog, leader.start
		}
		return copiesRecords, r.end
	}
	from, last := leader.start, r.entries[r.end-1].epoch
	checksDeleted := w.flaw != trustsDeletedOffsets
	if checksDeleted && leader.knowsEpochBefore(from) {
		from--
	}
	if epoch, end := leader.endOf(last, from); epoch < last || end < r.end {
		_, ownEnd := r.endOf(epoch, r.start)
		return truncatesLog, min(end, ownEnd)
	}
	isComparable := r.start < r.end || w.flaw != ignoresDeletedEpoch
	differs := leader.restartedAfter > 0 && leader.restartedAfter-1 != last
	if checksDeleted && isComparable && r.end == from && (!sharesHistory || differs) {
		return restartsLog, from // the leader has another epoch there, or none to compare
	}
	return copiesRecords, r.end
}

// deletedOtherRecords compares an empty log's last deleted record with the leader's record there.
func (w *removal) deletedOtherRecords(leader, r *removalReplica) bool {
	if w.flaw == trustsCaughtUpEpoch || w.flaw == trustsRebuiltISR {
		return false
	}
	return metadata.WasRebuiltBetween(0, r.epoch) && r.epochBefore(r.start) != leader.epochBefore(r.start)
}

func (w *removal) fetch(r *removalReplica, _ int8) {
	leader := w.leaderOf(r)
	if leader == nil || leader == r {
		return
	}
	switch outcome, offset := w.respond(leader, r); outcome {
	case restartsLog:
		advances := offset > r.start
		r.restart(offset)
		if lastDeleted := leader.epochBefore(offset); advances && lastDeleted >= 0 {
			r.restartedAfter, r.caughtUp = lastDeleted+1, lastDeleted
		}
	case truncatesLog:
		before := r.readable()
		r.truncate(offset)
		if w.flaw != truncatesWithoutCopy {
			w.setAside |= before &^ r.readable() & w.everCommitted // no invariant needs the others
		}
	case copiesRecords:
		if offset < leader.end && !leader.entries[offset].isCorrupt {
			r.append(leader.entries[offset])
		}
	}
}

// matchingLeader returns the replica's leader if it accepts the replica's fetches, or else nil.
func (w *removal) matchingLeader(r *removalReplica) *removalReplica {
	leader := w.leaderOf(r)
	if leader == nil || leader == r {
		return leader
	}
	if outcome, _ := w.respond(leader, r); outcome != copiesRecords {
		return nil
	}
	return leader
}

func (w *removal) followOffsets(r *removalReplica, _ int8) {
	if leader := w.matchingLeader(r); leader != nil {
		r.advanceStart(leader.start)
		if r.end >= leader.epochStart {
			r.caughtUp = r.epoch
		}
	}
}

// isCounted reports whether the current leader counts the replica's log.
func (w *removal) isCounted(r *removalReplica) bool {
	return r.epoch == w.epoch && r.caughtUp == w.epoch && w.matchingLeader(r) != nil
}

func (w *removal) toggleMember(r *removalReplica, _ int8) {
	switch {
	case r.isMember:
		r.isMember = r.isElected
	case w.isCounted(r) && r.end >= w.committed.end:
		r.isMember = r.start >= w.leaderOf(r).start || w.flaw == joinsWithoutDeletion
	}
}

// lowestOffsets returns the lowest log start and end offsets of the members, or zeros unless the
// replica is the current leader and counts them all.
func (w *removal) lowestOffsets(leader *removalReplica) (start, end int8) {
	if !w.isCurrentLeader(leader) {
		return 0, 0
	}
	start, end = leader.start, leader.end
	for i := range w.replicas {
		switch r := &w.replicas[i]; {
		case r.isMember && !w.isCounted(r):
			return 0, 0
		case r.isMember:
			start, end = min(start, r.start), min(end, r.end)
		}
	}
	return start, end
}

func (w *removal) commit(leader *removalReplica, _ int8) {
	for _, end := w.lowestOffsets(leader); w.committed.end < end; {
		e := leader.entries[w.committed.end]
		w.committed.append(entry{id: e.id, epoch: e.epoch})
		w.everCommitted |= e.id
	}
}

func (w *removal) deleteRecord(r *removalReplica, _ int8) {
	if w.left.deletions > 0 && w.isCurrentLeader(r) && r.start < w.committed.end {
		w.left.deletions--
		w.deleted |= r.entries[r.start].id
		r.advanceStart(r.start + 1)
		w.highestStart = max(w.highestStart, r.start)
	}
}

func (w *removal) confirmDeletion(r *removalReplica, _ int8) {
	start, _ := w.lowestOffsets(r)
	if w.flaw == confirmsDeletionAlone && w.isCurrentLeader(r) {
		start = r.start
	}
	w.confirmedStart = max(w.confirmedStart, start)
}

func (w *removal) Moves(into []explore.Move) []explore.Move {
	for kind, s := range removalSteps {
		for i := range w.replicas {
			for n := range s.choices {
				into = append(into, move{kind: kind, i: i, n: n}.encode())
			}
		}
	}
	return into
}

func (w *removal) After(encoded explore.Move) (*removal, error) {
	// Most moves change nothing, so the step is tried in place, which saves an allocation.
	m, before := decode(encoded), *w
	removalSteps[m.kind].take(w, &w.replicas[m.i], int8(m.n))
	if *w == before {
		return w, nil
	}
	next := *w
	*w = before
	if lost := w.protected() &^ next.copies() &^ next.deleted; lost != 0 && m.kind != corruptionStep {
		return w, fmt.Errorf("last copy: broker %d has removed a committed record that no other has", m.i)
	}
	return &next, next.checkInvariants()
}

// Key does not depend on the order of the replicas.
func (w *removal) Key() uint64 {
	l := w.left
	key := mix(w.committed.key(), l.records, l.elections, l.corruptions, l.deletions, l.unclean, l.rebuilds)
	key = mix(mix(key, w.confirmedStart, w.highestStart), w.setAside, w.everCommitted, w.deleted)
	key = mix(key, int64(w.epoch))
	for i := range w.replicas {
		r := &w.replicas[i]
		flags := toInt(r.leads) | toInt(r.isElected)<<1 | toInt(r.isMember)<<2
		key += mix(r.key(), int64(r.epoch)<<16|int64(r.epochStart)<<8|flags)
	}
	return key
}

func (w *removal) Tell(encoded explore.Move) string {
	m := decode(encoded)
	s := removalSteps[m.kind]
	text := fmt.Sprintf("[epoch %d] broker %d with %v %s", w.epoch, m.i, w.replicas[m.i], s.name)
	if s.choices > 1 {
		text += fmt.Sprint(" ", m.n)
	}
	return text
}
