package quorum

import (
	"errors"
	"fmt"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Corrupt records that no voter has in its log any more are replaced by the snapshot of any voter. The
// records above that snapshot stay, because a majority may depend on them.

// snapshotFetchOffset precedes every log, so a node responds to it with a snapshot. It also
// writes a current one, for the next attempt.
const snapshotFetchOffset = -1

var errNoDonorSnapshot = errors.New("no voter has provided a snapshot")

// donorSnapshot is a voter's snapshot that has been downloaded and validated.
type donorSnapshot struct {
	name   storage.MetadataSnapshot
	bytes  []byte
	parsed Snapshot
}

// fetchDonorSnapshot downloads the newest snapshot of the first donor that has a usable one. If there
// is none, it returns the last donor's error, or else reason.
func (q *Quorum) fetchDonorSnapshot(
	t *task.Task, reason error, isUsable func(storage.MetadataSnapshot) bool,
) (s donorSnapshot, err error) {
	for _, address := range q.donorAddresses() {
		client := q.dialDonor(address)
		f, name, code := q.askForSnapshot(t, client)
		if code == protocol.ErrInconsistentClusterId {
			reason = fmt.Errorf("%s: %w; %s", address, errOtherCluster, clusterIDAdvice)
		} else if isUsable(name) {
			s.name = name
			if s.bytes, reason = q.downloadSnapshot(t, f, client, name); reason == nil {
				s.parsed, reason = parseSnapshot(name, s.bytes)
			}
		}
		if client.Close(); reason == nil {
			break
		}
	}
	if reason == nil && q.directory.IsStopping() {
		reason = storage.ErrStopping
	}
	return s, reason
}

// askForSnapshot returns a node's newest snapshot, if any. The request has no replica ID, so that a
// leader does not count this voter.
func (q *Quorum) askForSnapshot(t *task.Task, client *wire.Peer) (f raft.Fetch, name storage.MetadataSnapshot, code protocol.Error) {
	f = raft.Fetch{Replica: raft.NoVoter, Offset: snapshotFetchOffset}
	reply, err := client.Send(q.fetchRequest(f, 0), fetchVersion, q.options.FetchTimeout).Wait(t)
	if err != nil {
		return f, name, code
	}
	defer reply.Release()
	response := reply.Message.(*protocol.FetchResponse)
	if topics := response.Responses; len(topics) == 1 && len(topics[0].Partitions) == 1 {
		id := topics[0].Partitions[0].SnapshotId
		name = storage.MetadataSnapshot{End: offsetOf(id.EndOffset), Epoch: epochOf(id.Epoch)}
	}
	return f, name, response.ErrorCode
}

// storeDonorSnapshot makes the snapshot durable, so that the log may be trimmed to it.
func (q *Quorum) storeDonorSnapshot(t *task.Task, s donorSnapshot) error {
	q.awaitVotersStored(t)
	if err := q.log.WriteSnapshot(t, s.name, s.bytes); err != nil {
		return err
	}
	return q.log.AwaitDirCheckpointed(t)
}

func (q *Quorum) logRepairedBy(s donorSnapshot) {
	event.QuorumRepairedBySnapshot.Logf(q.env.Log,
		"REPAIRED: a voter's snapshot replaces %s below offset %d", LogName, s.name.End)
}

// canSkipTo reports whether a running node can continue to apply its log from the snapshot. Raft's
// state and the voters stay valid, because the snapshot replaces only committed records of this log.
func (q *Quorum) canSkipTo(name storage.MetadataSnapshot) bool {
	canRestore := !q.isShutDown() && !q.applying && !q.isActiveLeader && q.node.Role() != raft.Leader
	isAhead := q.applied < name.End && name.End <= min(q.node.Committed(), q.log.DurableEnd())
	return canRestore && isAhead && q.epochBefore(name.End) == name.Epoch
}

// skipToDonorSnapshot applies a voter's snapshot in place of the corrupt record that blocks this node.
func (q *Quorum) skipToDonorSnapshot(t *task.Task) error {
	s, err := q.fetchDonorSnapshot(t, errNoDonorSnapshot, q.canSkipTo)
	if err == nil {
		err = q.storeDonorSnapshot(t, s)
	}
	if err != nil {
		return err
	}
	// During the waits, this node may have been elected, or have installed the leader's snapshot. The
	// stored snapshot is harmless then: it holds only committed records.
	if !q.canSkipTo(s.name) {
		return nil
	}
	if err := q.machine.Restored(s.parsed); err != nil {
		return err
	}
	q.applied = s.name.End
	q.keepOnlySnapshot(s.name)
	q.logRepairedBy(s)
	return q.trimLog(t, 1)
}
