package raft

import (
	"fmt"
	"slices"

	"barnabas/core/record"
	"barnabas/fuzz/explore"
)

func name(id int32) string {
	if id == NoVoter {
		return "nobody"
	}
	return string(rune('A' + id - explore.A))
}

// judgeLeader checks that an epoch has one leader, and that it has everything that was committed.
func (w *small) judgeLeader(k *keeper) error {
	epoch := k.Node.state.Epoch
	past := *w.past
	w.past = &past
	if other := past.Leaders[epoch]; other != 0 {
		return fmt.Errorf("epoch %d has the leaders %s and %s", epoch, name(other), name(k.ID))
	}
	past.Leaders[epoch] = k.ID
	before := 0 // who learns late that it leads has nothing of later epochs
	for before < len(past.Since) && past.Since[before] < epoch {
		before++
	}
	if len(k.Log) < before || !slices.Equal(k.Log[:before], past.Truth[:before]) {
		return fmt.Errorf("%s leads in epoch %d with %v, and %v was committed before", name(k.ID), epoch, k.Log, past.Truth[:before])
	}
	return nil
}

// judge checks that what a voter calls committed is what all others do, and that its log agrees with theirs up to the last record
// that both have of one epoch.
func (w *small) judge(k *keeper) error {
	end, truth := int(k.Node.Committed()), w.past.Truth
	if end > k.stable {
		return fmt.Errorf("%s calls %d records committed, and has %d durably", name(k.ID), end, k.stable)
	}
	if common := min(end, len(truth)); !slices.Equal(k.Log[:common], truth[:common]) {
		return fmt.Errorf("%s calls %v committed, and it was %v", name(k.ID), k.Log[:end], truth)
	}
	if end > len(truth) {
		past := *w.past
		past.Truth, past.Since = slices.Clone(k.Log[:end]), slices.Clone(past.Since)
		for len(past.Since) < end {
			past.Since = append(past.Since, k.Node.state.Epoch)
		}
		w.past = &past
	}
	for _, other := range w.voters {
		for i := min(len(k.Log), len(other.Log)) - 1; i >= 0; i-- {
			if k.Log[i].epoch == other.Log[i].epoch {
				if !slices.Equal(k.Log[:i+1], other.Log[:i+1]) {
					return fmt.Errorf("the logs of %s and %s differ before offset %d: %v, %v", name(k.ID), name(other.ID), i, k.Log, other.Log)
				}
				break
			}
		}
	}
	return nil
}

// vote has a voter answer a candidate.
func (w *small) vote(k *keeper, v Vote) Answer {
	if w.rules.bug == preVoteUnchecked && v.PreVote && v.Epoch == k.Node.state.Epoch {
		v.LastEpoch, v.End = 99, 99
	}
	return k.Node.Vote(v)
}

// judgePreVote checks that a voter which would vote for a candidate does so when it is asked next.
func (w *small) judgePreVote(k *keeper, v Vote) error {
	voter := explore.Copy(k)
	voter.Node.log = voter
	v.PreVote, v.Epoch = false, v.Epoch+1
	if !voter.Node.Vote(v).Granted {
		return fmt.Errorf("%s says that it would vote for %s, and would not", name(k.ID), name(v.Candidate))
	}
	return nil
}

// countAll is the bug of a leader that calls committed what a majority has, also of epochs before its own.
func (w *small) countAll(k *keeper) {
	if w.rules.bug != olderEpochCounted || k.Node.Role() != Leader {
		return
	}
	ends := []int{k.stable}
	for _, r := range k.Node.replicas {
		ends = append(ends, int(r.end))
	}
	slices.Sort(ends)
	k.Node.committed = max(k.Node.committed, record.Offset(ends[1]))
}
