package tiered

import (
	"slices"
	"strings"

	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

// playDeletion checks that deleting a topic deletes all its objects, and that nothing else does.
func playDeletion(r *scenario.Run) {
	h := newHarness(r)
	h.runOneOf(h.deleteDuringUpload, h.deleteWhileReplicaIsDown, h.createUnseenTopic, h.reassignAway)
}

// createFilledTopic creates a topic on the brokers, and waits until some of its records are remote.
func (h *harness) createFilledTopic(name string, replicas ...int32) *partition {
	p := h.createTopicOn(name, [][]int32{replicas})[0]
	h.writeSegments(p, h.Between(2, 4))
	h.awaitEvicted(p)
	return p
}

// awaitSwept waits until a deleted partition has neither objects nor start markers.
func (h *harness) awaitSwept(p *partition) {
	h.Within(scenario.RecoveryTimeout, func() string {
		names := slices.DeleteFunc(h.store.Names(""), func(name string) bool { return !p.owns(name) })
		return unless(len(names) == 0, "%v is deleted, but the store has %v", p, names)
	})
}

// deleteDuringUpload lets an upload arrive after the other objects of its topic were deleted.
func (h *harness) deleteDuringUpload() {
	kept := h.createFilledTopic("kept", scenario.Some(h, h.Brokers())...)
	p := h.createFilledTopic("deleted", scenario.Some(h, h.Brokers())...)
	uploads := h.hold(func(r *simstore.Request) bool { return isUpload(r) && p.owns(r.Name) })
	h.writeSegments(p, 1)
	h.awaitHeld(uploads, "an upload")
	h.Step("delete topic %s during an upload", p.topic)
	h.DeleteTopic(p.topic)
	h.awaitSwept(p)
	h.Step("the upload arrives")
	h.Sleep(taskInterval)
	uploads.release()
	h.Sleep(taskInterval)
	h.awaitSwept(p)
	h.checkLog(kept)
}

// deleteWhileReplicaIsDown deletes a topic of which no running broker has a replica.
func (h *harness) deleteWhileReplicaIsDown() {
	owner := scenario.Pick(h, h.Brokers()...)
	p := h.createFilledTopic("deleted", owner)
	h.deleteRecords(p, h.randomOffset(0, p.end))
	h.Sleep(2 * taskInterval)
	h.Step("delete topic %s while broker %d is down", p.topic, owner)
	h.End(owner)
	h.Settle()
	h.DeleteTopic(p.topic)
	h.awaitSwept(p)
	h.Start(owner)
	h.Calm()
}

// createUnseenTopic shows a new topic's objects to the broker that deletes those of unknown topics,
// while that broker receives no metadata.
func (h *harness) createUnseenTopic() {
	sweeper := h.Brokers()[0]
	listings := h.hold(func(r *simstore.Request) bool { return r.Broker == sweeper && strings.HasSuffix(r.Name, "/topics/") })
	h.createTopic("earlier")
	h.awaitHeld(listings, "a listing of the topics")
	h.Step("isolate broker %d", sweeper)
	h.Cut(sweeper)
	h.Settle()
	p := h.createFilledTopic("unseen", scenario.Some(h, h.Serving())...)
	listings.release()
	h.Sleep(settleTime)
	h.Mend()
	h.Calm()
	h.checkLog(p)
}

// reassignAway moves a partition to other brokers, and back. Its first replica is dropped as if the
// topic had been deleted.
func (h *harness) reassignAway() {
	ids := scenario.Shuffled(h, h.Brokers())
	p := h.createFilledTopic("moved", ids[0])
	for _, replicas := range [][]int32{ids[h.Between(1, 2):], ids[:1]} {
		h.Step("reassign %v to brokers %d", p, replicas)
		h.BeginReassignment(p.topic, p.index, replicas)
		h.Calm()
		h.Sleep(settleTime)
		h.checkLog(p)
		h.writeSegments(p, 1)
		h.awaitEvicted(p)
	}
}
