package quorum

import (
	"errors"
	"fmt"

	"barnabas/core/protocol"
)

// maxKRaftVersion is the greatest kraft.version that is known here. From 1 on the log names the voters with their folders, and they can be changed.
const maxKRaftVersion = 1

// KRaftVersion returns the level of kraft.version, as the log says it.
func (q *Quorum) KRaftVersion() int16 { return q.voterHistory.current().version }

// ErrKRaftVersion is why kraft.version can't have another level.
var ErrKRaftVersion = errors.New("kraft.version can't be that")

// CheckKRaftVersion says why the quorum can't have another level now, or nil.
func (q *Quorum) CheckKRaftVersion(level int16) error {
	if level == q.KRaftVersion() {
		return nil
	}
	if level != maxKRaftVersion {
		return fmt.Errorf("%w: it is %d, and may only be raised, up to %d", ErrKRaftVersion, q.KRaftVersion(), maxKRaftVersion)
	}
	_, err := q.votersWithDirectories()
	return err
}

// RaiseKRaftVersion gives the quorum another level, and calls done when that is committed, or can't be.
func (q *Quorum) RaiseKRaftVersion(level int16, done func(error)) {
	err := q.CheckKRaftVersion(level)
	if q.isShutDown() || !q.isActiveLeader {
		err = ErrNotLeading
	}
	if err != nil || level == q.KRaftVersion() {
		done(err)
		return
	}
	voters, err := q.votersWithDirectories()
	if err == nil {
		err = q.appendControl(&protocol.KRaftVersionRecord{KRaftVersion: level}, &protocol.VotersRecord{Voters: voters})
	}
	if err != nil {
		done(err)
		return
	}
	q.pendingCommits = append(q.pendingCommits, pendingCommit{q.log.End(), done})
}

// votersWithDirectories returns the present voters with their folders, which are known from what they fetch, and with where they are.
func (q *Quorum) votersWithDirectories() (all []protocol.VotersRecordVoter, err error) {
	for _, id := range q.voterHistory.current().voterIDs() {
		v := protocol.VotersRecordVoter{VoterId: id, KRaftVersionFeature: protocol.KRaftVersionFeature{MaxSupportedVersion: maxKRaftVersion}}
		address := q.options.Address
		if id == q.options.Self {
			v.VoterDirectoryId = q.directory.Identity.Directory
		} else if seen, ok := q.voterProgress.Get(id); ok && !seen.directory.IsZero() {
			v.VoterDirectoryId = seen.directory
			address, _ = q.AddressOf(id)
		} else {
			return nil, fmt.Errorf("%w yet: all voters must take part, and node %d does not", ErrKRaftVersion, id)
		}
		v.Endpoints = q.endpoints(address)
		all = append(all, v)
	}
	return all, nil
}

// endpoints returns Kafka's form of a voter's address.
func (q *Quorum) endpoints(address string) []protocol.VotersRecordEndpoint {
	if address == "" {
		return nil
	}
	host, port := splitAddress(address)
	return []protocol.VotersRecordEndpoint{{Name: q.options.Listener, Host: host, Port: uint16(port)}}
}

// upgradeNewCluster has a new cluster of several voters begin with the greatest level, once the leader that founds it has heard of all of them.
func (q *Quorum) upgradeNewCluster() {
	if !q.isFirstLeader || !q.isActiveLeader || q.IsSoleVoter() {
		return
	}
	if _, err := q.votersWithDirectories(); err == nil {
		q.isFirstLeader = false
		q.RaiseKRaftVersion(maxKRaftVersion, func(error) {})
	}
}
