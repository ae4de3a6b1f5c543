package raft

import (
	"fmt"
	"slices"

	"barnabas/core/record"
	"barnabas/fuzz/explore"
)

func voterName(id int32) string {
	if id == NoVoter {
		return "nobody"
	}
	return string(rune('A' + id - explore.A))
}

// checkLeader checks election safety and leader completeness.
func (w *model) checkLeader(k *modelVoter) error {
	epoch := k.Node.state.Epoch
	past := *w.history
	w.history = &past
	if other := past.Leaders[epoch]; other != 0 {
		return fmt.Errorf("epoch %d has the leaders %s and %s", epoch, voterName(other), voterName(k.ID))
	}
	past.Leaders[epoch] = k.ID
	before := 0 // a leader that learns of its election late lacks commits of later epochs
	for before < len(past.CommitEpochs) && past.CommitEpochs[before] < epoch {
		before++
	}
	if len(k.Log) < before || !slices.Equal(k.Log[:before], past.Committed[:before]) {
		return fmt.Errorf("%s leads in epoch %d with %v, and %v was committed before", voterName(k.ID), epoch, k.Log, past.Committed[:before])
	}
	return nil
}

// checkVoter checks that a voter's committed prefix agrees with all others, and checks log
// matching.
func (w *model) checkVoter(k *modelVoter) error {
	end, truth := int(k.Node.Committed()), w.history.Committed
	if end > k.durableEnd {
		return fmt.Errorf("%s calls %d records committed, and has %d durably", voterName(k.ID), end, k.durableEnd)
	}
	if common := min(end, len(truth)); !slices.Equal(k.Log[:common], truth[:common]) {
		return fmt.Errorf("%s calls %v committed, and it was %v", voterName(k.ID), k.Log[:end], truth)
	}
	if end > len(truth) {
		past := *w.history
		past.Committed, past.CommitEpochs = slices.Clone(k.Log[:end]), slices.Clone(past.CommitEpochs)
		for len(past.CommitEpochs) < end {
			past.CommitEpochs = append(past.CommitEpochs, k.Node.state.Epoch)
		}
		w.history = &past
	}
	for _, other := range w.voters {
		for i := min(len(k.Log), len(other.Log)) - 1; i >= 0; i-- {
			if k.Log[i].epoch == other.Log[i].epoch {
				if !slices.Equal(k.Log[:i+1], other.Log[:i+1]) {
					return fmt.Errorf("the logs of %s and %s differ before offset %d: %v, %v", voterName(k.ID), voterName(other.ID), i, k.Log, other.Log)
				}
				break
			}
		}
	}
	return nil
}

// vote delivers a Vote to a voter.
func (w *model) vote(k *modelVoter, v Vote) Response {
	if w.config.bug == preVoteUnchecked && v.PreVote && v.Epoch == k.Node.state.Epoch {
		v.LastEpoch, v.End = 99, 99
	}
	return k.Node.HandleVote(v)
}

// checkPreVote checks that a voter that grants a pre-vote would also grant the real vote.
func (w *model) checkPreVote(k *modelVoter, v Vote) error {
	voter := explore.Copy(k)
	voter.Node.log = voter
	v.PreVote, v.Epoch = false, v.Epoch+1
	if !voter.Node.HandleVote(v).Granted {
		return fmt.Errorf("%s says that it would vote for %s, and would not", voterName(k.ID), voterName(v.Candidate))
	}
	return nil
}

// commitOlderEpochs injects a bug: the leader commits records of earlier epochs once a majority has
// them.
func (w *model) commitOlderEpochs(k *modelVoter) {
	if w.config.bug != olderEpochCounted || k.Node.Role() != Leader {
		return
	}
	ends := []int{k.durableEnd}
	for _, r := range k.Node.replicas {
		ends = append(ends, int(r.endOffset))
	}
	slices.Sort(ends)
	k.Node.committed = max(k.Node.committed, record.Offset(ends[1]))
}
