package core

import "time"

// electionRetryInterval is how often a variant with ElectsAlways is asked about leaderless partitions.
const electionRetryInterval = 20 * time.Millisecond

// scheduleElectionRetry must be called whenever a partition may have lost its leader. It does nothing
// under the standard protocol, whose elections depend only on the metadata and on heartbeats.
func (s *brokerSessions) scheduleElectionRetry() {
	b := s.broker
	if !b.options.ControllerVariant.ElectsAlways || s.electionTimer.IsSet() {
		return
	}
	b.env.Loop.Arm(&s.electionTimer, b.env.Loop.Now().Add(electionRetryInterval), func() {
		if !b.quorum.IsLeader() || b.isStopped() {
			return
		}
		records, hasLeaderless := b.controller.RetryElections()
		if len(records) > 0 {
			b.appendRecords(records, func(error) {})
		}
		if hasLeaderless {
			s.scheduleElectionRetry()
		}
	})
}
