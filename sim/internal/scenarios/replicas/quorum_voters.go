package replicas

// This file adds voter changes (KIP-853) to the quorum scenario.

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
	"barnabas/sim/simworld"
)

func (q *quorumModel) removeVoterRequest(id int32) *protocol.RemoveRaftVoterRequest {
	request := protocol.NewRemoveRaftVoterRequest()
	request.VoterId, request.VoterDirectoryId = id, directoryID(q.r, id)
	return request
}

func (q *quorumModel) addVoterRequest(id int32, timeout time.Duration) *protocol.AddRaftVoterRequest {
	request := protocol.NewAddRaftVoterRequest()
	request.VoterId, request.VoterDirectoryId, request.TimeoutMs = id, directoryID(q.r, id), int32(timeout.Milliseconds())
	request.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: simworld.HostName(int(id)), Port: simworld.ControllerPort}}
	return request
}

func (q *quorumModel) expect(request protocol.Message, code protocol.Error) {
	q.r.Expect(scenario.CallController[protocol.Message](q.r, request, scenario.Latest), code)
}

// removeAndAdd removes a voter, possibly the leader, and adds it again. Requests with the wrong
// directory ID must change nothing.
func (q *quorumModel) removeAndAdd() {
	r, id := q.r, scenario.Pick(q.r, q.voters...)
	r.Step("remove voter %d; the leader is %d", id, r.Controller())
	removal, addition := q.removeVoterRequest(id), q.addVoterRequest(id, slack)
	removal.VoterDirectoryId[0]++
	addition.VoterDirectoryId[0]++
	q.expect(removal, protocol.ErrVoterNotFound)
	q.expect(addition, protocol.ErrDuplicateVoter)
	if q.voters = without(q.voters, id); id == r.Controller() {
		q.expect(q.removeVoterRequest(id), protocol.ErrNone)
		r.Sleep(2 * slack)
		scenario.Same(r, "the removed voter is the leader", r.Controller() == id, false)
	} else {
		q.removeWithoutMajority(id)
	}
	if r.Calm(); r.OneIn(3) {
		r.Restart(r.Nodes()...)
	}
	q.changeMetadata()
	q.compare()
	r.Step("voter %d is added", id)
	q.expect(addition, protocol.ErrRequestTimedOut)
	q.expect(q.addVoterRequest(id, scenario.RecoveryTimeout), protocol.ErrNone)
	q.voters = append(q.voters, id)
}

// removeWithoutMajority removes a follower while the other follower is paused. The removed voter no
// longer counts toward the majority, so the change must wait, and no second change may start in the
// meantime (rule S21).
func (q *quorumModel) removeWithoutMajority(id int32) {
	r, leader := q.r, q.r.Controller()
	other := without(q.voters, leader)[0]
	r.Freeze(other)
	sent := dialControllerListener(r, leader).Send(q.removeVoterRequest(id), scenario.Latest)
	r.Sleep(slack / 2)
	second := q.addVoterRequest(id, slack)
	second.AckWhenCommitted = false
	r.Expect(scenario.Call[protocol.Message](dialControllerListener(r, leader), second, scenario.Latest), protocol.ErrRequestTimedOut)
	scenario.Same(r, "the removal completed without a majority", sent.Ended != 0, false)
	r.Thaw(other)
	r.Expect(scenario.Await[protocol.Message](sent))
}

// replaceDisk gives a voter an empty disk. Its new directory ID must replace the old one in the
// voter set (rule S22).
func (q *quorumModel) replaceDisk() {
	id := scenario.Pick(q.r, q.voters...)
	q.r.Step("voter %d gets an empty disk", id)
	q.r.Kill(id)
	q.r.Wipe(id)
	q.r.Start(id)
}
