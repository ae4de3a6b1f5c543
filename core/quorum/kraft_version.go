package quorum

import (
	"errors"
	"fmt"

	"barnabas/core/protocol"
)

// maxKRaftVersion is the highest supported kraft.version. From level 1 on, the log records each
// voter's directory ID and the voter set can change.
const maxKRaftVersion = 1

// KRaftVersion returns the level of kraft.version in the log.
func (q *Quorum) KRaftVersion() int16 { return q.voterHistory.current().version }

// ErrKRaftVersion is returned for a kraft.version change that is not possible.
var ErrKRaftVersion = errors.New("cannot change kraft.version")

// CheckKRaftVersion returns why kraft.version cannot be set to level now, or nil.
func (q *Quorum) CheckKRaftVersion(level int16) error {
	if level == q.KRaftVersion() {
		return nil
	}
	if level != maxKRaftVersion {
		return fmt.Errorf("%w: it is %d, and can only be raised, up to %d", ErrKRaftVersion, q.KRaftVersion(), maxKRaftVersion)
	}
	_, err := q.votersWithDirectories()
	return err
}

// RaiseKRaftVersion upgrades kraft.version, and calls done when the upgrade is committed or has
// failed.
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

// votersWithDirectories returns the current voters with their endpoints and directory IDs. The IDs
// are learned from their fetches.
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
			return nil, fmt.Errorf("%w yet: all voters must be active, and node %d is not", ErrKRaftVersion, id)
		}
		v.Endpoints = q.endpoints(address)
		all = append(all, v)
	}
	return all, nil
}

// endpoints converts a voter's address to Kafka's endpoint list.
func (q *Quorum) endpoints(address string) []protocol.VotersRecordEndpoint {
	if address == "" {
		return nil
	}
	host, port := splitAddress(address)
	return []protocol.VotersRecordEndpoint{{Name: q.options.Listener, Host: host, Port: uint16(port)}}
}

// upgradeNewCluster upgrades a new multi-voter cluster to the highest kraft.version, once every
// voter has fetched from its first leader.
func (q *Quorum) upgradeNewCluster() {
	if !q.isFirstLeader || !q.isActiveLeader || q.IsSoleVoter() {
		return
	}
	if _, err := q.votersWithDirectories(); err == nil {
		q.isFirstLeader = false
		q.RaiseKRaftVersion(maxKRaftVersion, func(error) {})
	}
}
