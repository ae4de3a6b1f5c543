package quorum

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// A node fetches the corrupt ranges of its metadata log from the voters, which needs no leader
// (rule S12). This file has the requests and the repair while the node runs, repair_startup.go the
// repair before it joins the quorum, and repair_snapshot.go the last resort of both.

// The pause after a failed attempt doubles from fetchBackoff up to maxRepairBackoff.
const maxRepairBackoff = 3 * time.Second

// ServeRepair handles a Fetch that asks for corrupt ranges of the metadata log, and reports whether
// r was one. It needs no Quorum, so that voters can repair each other before any has started.
func ServeRepair(loop *task.Loop, d *storage.Directory, r *wire.Request) bool {
	m, isFetch := r.Message.(*protocol.FetchRequest)
	switch {
	case !isFetch || len(m.Repair) == 0 || !storage.IsMetadataRepair(m.Repair):
		return false
	case m.ClusterId.Value != d.Identity.ClusterID:
		r.Respond(&protocol.FetchResponse{ErrorCode: protocol.ErrInconsistentClusterId}, nil)
	default:
		request := bytes.Clone(m.Repair)
		loop.Go("serve a metadata repair", func(t *task.Task) {
			r.Respond(&protocol.FetchResponse{Repair: d.ServeRepair(t, request)}, nil)
		})
	}
	return true
}

// otherVoters returns the other voters from the config, and then those from the log.
func (q *Quorum) otherVoters() []Voter {
	all := slices.Clone(q.options.Voters)
	if e := q.voterHistory.current(); e.record != nil {
		for _, v := range e.record.Voters {
			if len(v.Endpoints) > 0 {
				all = append(all, Voter{ID: v.VoterId, Address: joinAddress(v.Endpoints[0].Host, v.Endpoints[0].Port)})
			}
		}
	}
	return slices.DeleteFunc(all, func(v Voter) bool { return v.ID == q.options.Self })
}

// donorAddresses returns the addresses of the bootstrap servers and the other voters.
func (q *Quorum) donorAddresses() []string {
	all := slices.Clone(q.options.Bootstrap)
	for _, v := range q.otherVoters() {
		all = append(all, v.Address)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(address string) bool { return address == q.options.Address })
}

// dialDonor returns a connection of its own, on which no vote or long poll delays a repair.
func (q *Quorum) dialDonor(address string) *wire.Peer {
	client := wire.NewPeer(q.env, address, "raft-repair", wire.FetchResponseBytesMax, q.options.WireObserver)
	for _, v := range q.otherVoters() {
		if v.Address == address {
			client.ExpectNode(v.ID)
		}
	}
	return client
}

// donorOn returns a donor that sends its requests on the connection.
func (q *Quorum) donorOn(client *wire.Peer, address string) storage.Donor {
	return func(t *task.Task, request []byte) ([]byte, error) {
		m := protocol.NewFetchRequest()
		m.ClusterId, m.Repair = protocol.String(q.directory.Identity.ClusterID), request
		sentAt := q.env.Loop.Now()
		reply, err := client.Send(m, fetchVersion, q.repairTimeout.Duration()).Wait(t)
		if now := q.env.Loop.Now(); !errors.Is(err, wire.ErrUnsent) {
			q.repairTimeout.Observe(now, now.Sub(sentAt))
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", address, err)
		}
		defer reply.Release()
		response := reply.Message.(*protocol.FetchResponse)
		if response.ErrorCode != protocol.ErrNone {
			return nil, fmt.Errorf("%s: %w", address, response.ErrorCode)
		}
		return bytes.Clone(response.Repair), nil
	}
}

// repairRanges makes one attempt to repair the log. Errors: as for storage.Log.Repair.
func (q *Quorum) repairRanges(t *task.Task) error {
	var donors []storage.Donor
	for _, address := range q.donorAddresses() {
		client := q.dialDonor(address)
		defer client.Close()
		donors = append(donors, q.donorOn(client, address))
	}
	// If the ranges are trimmed, this node has all that their segment still needs.
	if len(donors) == 0 && q.corruptEnd() <= q.log.Start() {
		donors = append(donors, func(t *task.Task, request []byte) ([]byte, error) {
			return q.directory.ServeRepair(t, request), nil
		})
	}
	err := q.log.Repair(t, donors, nil)
	if err == nil {
		event.QuorumRepaired.Logf(q.env.Log, "REPAIRED: %s has no corrupt offsets left", LogName)
	}
	return err
}

// isApplyBlocked reports whether the next record to apply is corrupt.
func (q *Quorum) isApplyBlocked() bool { return q.log.SkipCorruption(q.applied) > q.applied }

// maybeRepair starts to repair the log in the background if it is corrupt.
func (q *Quorum) maybeRepair() {
	if q.log.IsCorrupt() && !q.isRepairing && !q.isShutDown() {
		q.isRepairing = true
		q.env.Loop.Go("repair the metadata log", q.runRepair)
	}
}

func (q *Quorum) runRepair(t *task.Task) {
	logAt := q.env.Loop.Now().Add(noLeaderFirstWarning)
	for backoff := fetchBackoff; q.log.IsCorrupt() && !q.isShutDown(); backoff = min(2*backoff, maxRepairBackoff) {
		err := q.repairRanges(t)
		if q.isShutDown() {
			break
		}
		if err != nil {
			q.bypassCorruption(err)
		}
		q.processNodeOutput()
		if q.needsSnapshot(err) && !q.isShutDown() {
			if err := q.skipToDonorSnapshot(t); err != nil && q.env.Loop.Now() >= logAt {
				logAt = q.env.Loop.Now().Add(noLeaderWarningInterval)
				q.logAwaitingRepair(q.blockedError(), err)
			}
			if !q.isShutDown() {
				q.processNodeOutput()
			}
		}
		t.Sleep(q.env.Loop.Now().Add(backoff))
	}
	q.isRepairing = false
}

// bypassCorruption limits the effect of ranges that an attempt could not repair.
func (q *Quorum) bypassCorruption(reason error) {
	switch end := q.corruptEnd(); {
	case end <= q.applied && errors.Is(reason, storage.ErrNoCopy):
		q.trimCorruption()
	case end <= q.applied: // with a snapshot, neither the next start nor a follower needs the ranges
		q.requestSnapshot(end)
	case !q.IsSoleVoter(): // a leader could neither apply nor replicate the range
		q.node.Resign()
	case q.needsSnapshot(reason):
		err := fmt.Errorf("%w; the next start explains how to recover", q.blockedError())
		q.Fail(err)
		q.env.Fail(err)
	}
}

// needsSnapshot reports whether the next record to apply is committed, and no voter's log has it.
func (q *Quorum) needsSnapshot(repairErr error) bool {
	return errors.Is(repairErr, storage.ErrNoCopy) && q.isApplyBlocked() && q.applied < q.node.Committed()
}

func (q *Quorum) blockedError() error {
	return fmt.Errorf("offset %d of %s is corrupt, and %w", q.applied, LogName, storage.ErrNoCopy)
}

func (q *Quorum) logAwaitingRepair(cause, reason error) {
	event.QuorumAwaitingRepair.Logf(q.env.Log,
		"waiting for the voters to repair the metadata: %v: %v; if none of them can, %s", cause, reason, recoveryAdvice)
}

// trimCorruption takes the next step toward trimming applied ranges that no voter has. That needs two
// snapshots above them (rule S17), but an idle cluster has no record to put between the two.
func (q *Quorum) trimCorruption() {
	switch s := &q.snapshots; {
	case q.newestSnapshotEnd() < q.applied:
		q.requestSnapshot(q.applied)
	case s.writing || q.corruptEnd() <= q.log.Start():
	case !q.IsSoleVoter() && !q.isActiveLeader:
		s.isRequested, s.mayKeepOnlyNewest = true, true
		q.snapshotIfDue()
	case q.applied == q.log.End():
		q.Append([]protocol.Record{{Message: &protocol.NoOpRecord{}}}, func(error) {}) // the next attempt repeats it
	}
}
