package raft

import (
	"fmt"
	"testing"
)

func TestIllegalRoleChangesFailAssertions(t *testing.T) {
	for want, violate := range map[string]func(){
		"raft: only a candidate becomes the leader: got follower, want candidate": func() {
			(&Node{role: Follower}).becomeLeader()
		},
		"raft: a leader must have voted for itself: got 2, want 1": func() {
			(&Node{role: Candidate, options: Options{ID: 1}, state: State{VotedID: 2}}).becomeLeader()
		},
		"raft: node 0 must follow another node in epoch 3, but its leader is -1": func() {
			(&Node{state: State{Epoch: 3, LeaderID: NoVoter}}).transitionTo(Follower)
		},
		"raft: the leader of epoch 0 must not replace its log by a snapshot up to offset 9": func() {
			(&Node{role: Leader}).OnSnapshotInstalled(9)
		},
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); got != "assertion failed: "+want {
					t.Errorf("panic: got %q, want %q", got, want)
				}
			}()
			violate()
		}()
	}
}
