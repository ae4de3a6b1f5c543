package quorum

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Voters change one at a time (KIP-853), and only with kraft.version=1, where a VotersRecord lists
// them with their directory IDs. A change is appended once the previous one is committed, and is
// committed by the new voter set.

// voterChangeTimeout bounds the wait for a change's preconditions and its commit. Kafka's tools
// wait longer.
const (
	voterChangeTimeout       = 20 * time.Second
	voterChangeRetryInterval = 50 * time.Millisecond
	// livenessWait is how long a removal waits for voters that are reconnecting or have yet to find
	// a new leader.
	livenessWait = 2 * time.Second
)

// changeResult is the error code and message for a voter change request.
type changeResult struct {
	code protocol.Error
	text string
}

func rejectChange(code protocol.Error, format string, values ...any) *changeResult {
	return &changeResult{code, fmt.Sprintf(format, values...)}
}

// AddVoter promotes an observer to a voter once it has caught up.
//
// Key 80, versions 0–1 (flexible).
//
//   - The response is sent when the change is committed. In version 1 without AckWhenCommitted, it
//     is sent when the leader has appended it.
//   - DUPLICATE_VOTER: the node is already a voter. If its directory ID differs, that voter has to
//     be removed first.
//   - REQUEST_TIMED_OUT: another change is in progress, the node has not caught up, or its first
//     listener does not lead to it. Such a voter could fetch, but would receive no Vote request.
func (q *Quorum) AddVoter(m *protocol.AddRaftVoterRequest, done func(*protocol.AddRaftVoterResponse)) {
	voter := protocol.VotersRecordVoter{
		VoterId: m.VoterId, VoterDirectoryId: m.VoterDirectoryId, KRaftVersionFeature: protocol.KRaftVersionFeature{MaxSupportedVersion: maxKRaftVersion},
	}
	for _, l := range m.Listeners {
		voter.Endpoints = append(voter.Endpoints, protocol.VotersRecordEndpoint(l))
	}
	timeout := voterChangeTimeout
	if m.TimeoutMs > 0 {
		timeout = min(timeout, time.Duration(m.TimeoutMs)*time.Millisecond)
	}
	var probe listenerProbe
	q.changeVoters(m.ClusterId, timeout, m.AckWhenCommitted, func() ([]protocol.VotersRecordVoter, *changeResult) {
		all := q.voterHistory.current().record.Voters
		switch {
		case m.VoterId < 0 || m.VoterDirectoryId.IsZero() || len(voter.Endpoints) == 0:
			return nil, rejectChange(protocol.ErrInvalidRequest, "a voter requires a node ID, a directory ID and a controller listener")
		case slices.ContainsFunc(all, func(v protocol.VotersRecordVoter) bool { return v.VoterId == m.VoterId }):
			return nil, rejectChange(protocol.ErrDuplicateVoter, "node %d is already one of the voters %d", m.VoterId, q.voterHistory.current().voterIDs())
		case !q.isObserverCaughtUp(m.VoterId, m.VoterDirectoryId):
			return nil, rejectChange(protocol.ErrRequestTimedOut, "node %d with directory ID %s is not a caught-up observer of the metadata log", m.VoterId, m.VoterDirectoryId)
		}
		address := joinAddress(voter.Endpoints[0].Host, voter.Endpoints[0].Port)
		if err := probe.poll(q, m.VoterId, address); err != nil {
			return nil, rejectChange(protocol.ErrRequestTimedOut,
				"the controller cannot reach a controller listener of node %d at %s: %v", m.VoterId, address, err)
		}
		return append(slices.Clone(all), voter), nil
	}, func(o changeResult) {
		answer := protocol.NewAddRaftVoterResponse()
		answer.ErrorCode, answer.ErrorMessage = o.code, o.message()
		done(answer)
	})
}

// RemoveVoter makes a voter an observer. A leader that removes itself leads until that is
// committed.
//
// Key 81, version 0 (flexible).
//
//   - INVALID_REQUEST: the node is the only voter, or no majority of the remaining voters is live.
//     Kafka does not check the latter. A removal applies as soon as it is appended, so without that
//     majority it could be neither committed nor undone.
func (q *Quorum) RemoveVoter(m *protocol.RemoveRaftVoterRequest, done func(*protocol.RemoveRaftVoterResponse)) {
	rejectAt := q.env.Loop.Now().Add(livenessWait)
	q.changeVoters(m.ClusterId, voterChangeTimeout, true, func() ([]protocol.VotersRecordVoter, *changeResult) {
		all := q.voterHistory.current().record.Voters
		left := slices.DeleteFunc(slices.Clone(all), func(v protocol.VotersRecordVoter) bool {
			return v.VoterId == m.VoterId && v.VoterDirectoryId == m.VoterDirectoryId
		})
		switch {
		case len(left) == len(all):
			return nil, rejectChange(protocol.ErrVoterNotFound, "node %d with directory ID %s is not one of the voters %d",
				m.VoterId, m.VoterDirectoryId, q.voterHistory.current().voterIDs())
		case len(left) == 0:
			return nil, rejectChange(protocol.ErrInvalidRequest, "node %d is the only voter: add another one first", m.VoterId)
		}
		if why := q.checkLiveMajority(m.VoterId, left, rejectAt); why != nil {
			return nil, why
		}
		return left, nil
	}, func(o changeResult) {
		answer := protocol.NewRemoveRaftVoterResponse()
		answer.ErrorCode, answer.ErrorMessage = o.code, o.message()
		done(answer)
	})
}

// checkLiveMajority rejects a removal unless a majority of the remaining voters is live. Before
// rejectAt the result is REQUEST_TIMED_OUT, which changeVoters retries.
func (q *Quorum) checkLiveMajority(removed int32, left []protocol.VotersRecordVoter, rejectAt task.Instant) *changeResult {
	var down []int32
	for _, v := range left {
		if !q.isLive(v.VoterId) {
			down = append(down, v.VoterId)
		}
	}
	if 2*len(down) < len(left) {
		return nil
	}
	code := protocol.ErrInvalidRequest
	if q.env.Loop.Now() < rejectAt {
		code = protocol.ErrRequestTimedOut
	}
	return rejectChange(code, "removing voter %d would leave no live majority: the voters %d are not fetching "+
		"from the controller; start or remove them first", removed, down)
}

func (o changeResult) message() protocol.NullString {
	if o.text == "" {
		return protocol.NullString{}
	}
	return protocol.String(o.text)
}

// isObserverCaughtUp reports whether an observer has recently reached the log end.
func (q *Quorum) isObserverCaughtUp(id int32, directory protocol.UUID) bool {
	seen, ok := q.observerProgress.Get(id)
	patience := 2 * max(q.options.FetchTimeout, fetchWaitMax)
	return ok && seen.directory == directory && seen.lastCaughtUp != task.Never && q.env.Loop.Now().Sub(seen.lastCaughtUp) < patience
}

// changeVoters appends the voter set that decide returns, retrying until that is possible or the
// timeout expires, and passes the result to done.
func (q *Quorum) changeVoters(cluster protocol.NullString, timeout time.Duration, awaitCommit bool, decide func() ([]protocol.VotersRecordVoter, *changeResult), done func(changeResult)) {
	if cluster.Valid && cluster.Value != "" && cluster.Value != q.directory.Identity.ClusterID {
		done(changeResult{protocol.ErrInconsistentClusterId, "the cluster ID is " + q.directory.Identity.ClusterID})
		return
	}
	q.env.Loop.Go("change the voters", func(t *task.Task) {
		limit := q.env.Loop.Now().Add(timeout)
		for {
			voters, why := q.checkCanChangeVoters()
			if why == nil {
				voters, why = decide()
			}
			if why == nil {
				q.appendVoters(voters, awaitCommit, limit, done)
				return
			}
			if why.code != protocol.ErrRequestTimedOut || q.env.Loop.Now() >= limit {
				done(*why)
				return
			}
			t.Sleep(q.env.Loop.Now().Add(voterChangeRetryInterval))
		}
	})
}

// checkCanChangeVoters returns why the voter set cannot be changed now, or nil.
func (q *Quorum) checkCanChangeVoters() (none []protocol.VotersRecordVoter, why *changeResult) {
	e := q.voterHistory.current()
	switch {
	case q.isShutDown() || !q.isActiveLeader:
		return nil, rejectChange(protocol.ErrNotController, "this node is not the leader of the metadata quorum")
	case e.version < 1 || e.record == nil:
		return nil, rejectChange(protocol.ErrUnsupportedVersion, "voters cannot be changed with kraft.version=0: upgrade it to 1 first")
	case !q.node.MayChangeVoters():
		return nil, rejectChange(protocol.ErrRequestTimedOut, "the previous voter change is not committed yet")
	}
	return nil, nil
}

// appendVoters appends a VotersRecord. It calls done when the record is committed, or immediately
// without awaitCommit.
func (q *Quorum) appendVoters(voters []protocol.VotersRecordVoter, awaitCommit bool, limit task.Instant, done func(changeResult)) {
	before := q.voterHistory.current().voterIDs()
	if err := q.appendControl(&protocol.VotersRecord{Voters: voters}); err != nil {
		done(changeResult{errorCode(err), err.Error()})
		return
	}
	event.QuorumVotersChanged.Logf(q.env.Log,
		"metadata quorum voters change from %d to %d", before, q.voterHistory.current().voterIDs())
	if !awaitCommit {
		done(changeResult{})
		return
	}
	var timer task.Timer
	answered := false
	answer := func(o changeResult) {
		if timer.Stop(); !answered {
			answered = true
			done(o)
		}
	}
	q.env.Loop.Arm(&timer, limit, func() {
		answer(changeResult{protocol.ErrRequestTimedOut, "the change is not committed yet, but may still be committed"})
	})
	q.pendingCommits = append(q.pendingCommits, pendingCommit{q.log.End(), func(err error) {
		if err != nil {
			answer(changeResult{protocol.ErrRequestTimedOut, "this node lost the leadership, and the change may or may not be committed: " + err.Error()})
			return
		}
		answer(changeResult{})
	}})
}

// appendControl appends control records as the leader and applies them to the voter set.
func (q *Quorum) appendControl(messages ...protocol.Message) error {
	p, _, err := appendControls(nil, q.log.End(), record.LeaderEpoch(q.leaderEpoch), int64(q.env.Clock.Wall()), messages)
	if err == nil {
		err = q.append(p)
	}
	if err == nil && q.isActiveLeader {
		err = q.machine.Appended(p)
	}
	if err == nil {
		err = q.applyVoterRecords(p)
	}
	q.scheduleFetchCheck()
	return err
}

// isVoter reports whether the replica is in the voter set.
func (q *Quorum) isVoter(id int32, directory protocol.UUID) bool {
	return slices.ContainsFunc(q.node.Voters(), func(v raft.Voter) bool { return v.Is(id, directory) })
}
