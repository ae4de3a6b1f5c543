package sim

import (
	"cmp"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/view"
)

// In a multi-broker run the brokers elect their controller, as in production. The simulator never
// writes metadata. It learns the committed metadata from the brokers, which must all agree on it.

// onMetadataCommitted receives each metadata batch that a broker considers committed. The first
// report of a batch is applied and checked. All later reports must match it.
func (s *simulation) onMetadataCommitted(b *view.Broker, batch []byte) {
	checks := s.checks
	h, isNext := checks.Quorum.CheckCommit(b, batch)
	if !isNext {
		return
	}
	if err := cmp.Or(s.Image.ApplyBatch(slices.Clone(batch)), s.applyVoterRecords(batch, &h)); err != nil {
		s.reportInternalViolation("MetadataApplies", err.Error())
	}
	if checks.Replication != nil {
		checks.Replication.RecordMetadata(batch)
	}
	s.nemesis.EndRewindIfVerified()
	if s.Clone != nil {
		checks.Quorum.CheckClone(s.Clone.ID, s.Clone.Epoch)
	}
	if checks.Obligations.EndLosses() {
		s.probe("broker-out-of-sync-after-power-loss")
	}
	checks.Quorum.CheckMajority(b, h.EndOffset())
	changed := view.PartitionsOf(s.Image, s.Image.TakeChanged())
	for _, p := range changed {
		if s.recorder != nil {
			s.recorder.RecordLeader(p)
		}
	}
	for _, p := range changed {
		s.nemesis.AccountForUncleanElection(p)
		checks.Copies.CheckSetAside(p)
		checks.Replicas.CheckISR(p)
	}
	checks.Availability.Track(changed)
	for _, p := range changed {
		if was, hasChanged := checks.ISRChanges.Check(p); hasChanged {
			s.trackPartitionCoverage(p, was)
			s.nemesis.ElectIfOnlyOnLostDisk(p)
			s.nemesis.RestartIfAloneInISR(p)
		}
	}
	for _, p := range changed {
		s.checkOwnInvariants(p)
	}
}

// applyVoterRecords updates the voter set from a committed batch. Before kraft.version=1, each
// epoch begins with a LeaderChangeMessage that lists the voters without directory IDs.
func (s *simulation) applyVoterRecords(batch []byte, h *record.Header) error {
	if !h.Attributes.IsControl() {
		return nil
	}
	return record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
		kind, err := protocol.ControlType(r.Key)
		if err != nil || kind != protocol.ControlVotersRecord && (kind != protocol.ControlLeaderChangeMessage || s.VotersHaveDirectoryIDs()) {
			return err
		}
		m, err := protocol.DecodeControl(kind, r.Value, 0)
		if err != nil {
			return err
		}
		for _, v := range s.VoterSet {
			s.LastVoterAt[v.ID] = s.kernel.Now()
		}
		s.VoterSet = nil
		switch m := m.(type) {
		case *protocol.VotersRecord:
			for _, v := range m.Voters {
				s.VoterSet = append(s.VoterSet, raft.Voter{ID: v.VoterId, Directory: v.VoterDirectoryId})
			}
		case *protocol.LeaderChangeMessage:
			for _, v := range m.Voters {
				s.VoterSet = append(s.VoterSet, raft.Voter{ID: v.VoterId})
			}
		}
		return nil
	})
}
