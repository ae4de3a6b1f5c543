package tier

import (
	"errors"
	"fmt"

	"barnabas/core/internal/history"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// A broker first plans what it will store. It then makes a claim: the controller records it, and
// the broker stores it as a writer object and lists the writers. So a backup or a copy of the
// cluster either is newer than the plan, or finds a writer that it does not know (rule R9).

// claimHeartbeats is how often a broker waits for the controller before a claim fails.
const claimHeartbeats = 3

var errNotRecorded = errors.New("the controller has not recorded this broker's claim on the object store; " +
	"the controller is unavailable, or the store does not list new objects")

// storeClaims is the state of this process's claims. They are identified by ascending offsets.
type storeClaims struct {
	turn      semaphore     // held while a claim is made, which all waiting jobs then share
	requested record.Offset // the last claim that was begun
	stored    Writer        // the last claim whose writer object exists
	lost      Writer        // a stored claim that a later listing lacks; naming it would stop all brokers
	granted   record.Offset // the last claim after which the store was this history's, or 0

	attempts     int
	err          error // of the last attempt
	hasContested bool  // a claim was stored in response to the unknown writers
}

// storePlan is what a replica may store once a claim is granted.
type storePlan struct {
	epoch      record.LeaderEpoch
	start, end record.Offset // the offset of a start marker, and the limit of uploads
	claim      record.Offset // the lowest claim that was begun after the plan
}

// claimAt returns the number of a claim that is made at a metadata offset. A recovery reuses
// offsets, so it shifts the numbers above those of the old history.
func (m *Manager) claimAt(offset record.Offset) record.Offset {
	return offset + record.Offset(history.ClaimShift.Of(m.options.Image()))
}

// planOf returns the replica's current plan. A visit calls it before it queues a job, so that one
// claim covers all queued jobs.
func (m *Manager) planOf(s *replicaState) storePlan {
	c := m.useCatalog(s)
	next := storePlan{epoch: s.epoch, start: s.LowWatermark(), end: uploadLimit(s.Partition), claim: c.plan.claim}
	if next != c.plan || next.claim == 0 {
		next.claim = m.claims.requested + 1
		c.plan = next
	}
	return next
}

// claimStore is checkWriters for work that stores objects. It returns nil once the given claim or a
// later one is granted.
func (m *Manager) claimStore(t *task.Task, claim record.Offset) error {
	c, attempts := &m.claims, m.claims.attempts
	if mutant.On(mutant.ClaimReused) {
		claim = 1
	}
	if err := m.checkWriters(t); err != nil || c.granted >= claim {
		return err
	}
	c.turn.acquire(t, 1)
	defer c.turn.release(1)
	switch {
	case m.isForeignStore():
		return errObsolete
	case c.granted >= claim:
		return nil
	case c.attempts == attempts || c.err == nil:
		c.err = m.makeClaim(t)
		c.attempts++
	}
	return c.err
}

// makeClaim lists the writers after it has stored its own, so that of two histories that begin
// together at least one sees the other.
func (m *Manager) makeClaim(t *task.Task) error {
	c, image := &m.claims, m.options.Image()
	switch b := image.Brokers.At(m.options.Self); {
	case b == nil || b.Incarnation != m.options.Incarnation():
		return errObsolete
	case !image.HasRegistered(b.Incarnation, 0): // a controller without tiered storage records no claims
		c.requested = max(c.requested, record.Offset(b.Epoch))
		return nil
	case image.LastWriter() == "":
		if err := m.checkFirstStore(t); err != nil {
			return err
		}
	}
	err := m.storeClaim(t)
	if err == nil {
		err = m.confirmStore(t)
	}
	if err == nil {
		c.granted = c.stored.Epoch
	}
	return err
}

// confirmStore returns nil once a listing has a last writer that is newer than this process. An older
// one is in every copy of the store, so brokers could otherwise each continue in another (rule R10).
func (m *Manager) confirmStore(t *task.Task) error {
	for {
		last := m.options.Image().LastWriter()
		if err := m.store.inBackground(t, opList, m.listWriters); err != nil {
			return err
		}
		w, hasLast := ParseWriter(last)
		switch b := m.options.Image().Brokers.At(m.options.Self); {
		case b == nil || m.isForeignStore():
			return errObsolete
		case hasLast && (w.Incarnation == m.options.Incarnation() || w.Epoch > m.claimAt(record.Offset(b.Epoch))):
			return nil
		}
		if err := m.awaitController(t, func() bool { return m.options.Image().LastWriter() != last }); err != nil {
			return err
		}
	}
}

// storeClaim has the controller record a new claim, and stores its writer object. Requires: the
// caller has the turn.
func (m *Manager) storeClaim(t *task.Task) error {
	c := &m.claims
	c.requested = max(m.claimAt(m.options.Image().End), c.requested+1)
	w := Writer{c.requested, m.options.Self, m.options.Incarnation()}
	err := m.awaitController(t, func() bool { return m.options.Image().HasRegistered(w.Incarnation, w.Epoch) })
	if err == nil {
		err = m.store.put(t, WritersPrefix(m.options.ClusterID)+w.Name(), nil)
	}
	if err == nil {
		c.stored = w
	}
	return err
}

// checkFirstStore keeps a broker from choosing an empty store for a cluster whose remote records
// are older than writer objects.
func (m *Manager) checkFirstStore(t *task.Task) error {
	for p := range m.replicas.All {
		if !p.Log.HasRemote() {
			continue
		}
		return m.store.inBackground(t, opList, func(t *task.Task) error {
			prefix := TopicsPrefix(m.options.ClusterID)
			page, err := m.store.list(t, prefix, "")
			if err == nil && len(page.Objects) == 0 {
				return fmt.Errorf("%s has remote records, but there is no object under %s; correct remote.log.storage.url, "+
					"or delete the missing records with DeleteRecords", p.Log.Name, prefix)
			}
			return err
		})
	}
	return nil
}

// awaitController sends heartbeats until the image meets the condition.
func (m *Manager) awaitController(t *task.Task, isRecorded func() bool) error {
	for sent := 0; !isRecorded(); sent++ {
		switch {
		case m.stopped:
			return errStopped
		case sent == claimHeartbeats:
			return errNotRecorded
		}
		done := task.NewSignal(m.env.Loop)
		m.options.Heartbeat(isRecorded, done.Raise)
		done.Wait(t, task.Never)
	}
	return nil
}

// reportClaims asks the controller to record the last claim, and to name the last writer object if
// that is in the cluster's store or chooses it.
func (m *Manager) reportClaims(heartbeat *protocol.BrokerHeartbeatRequest) {
	c, image := &m.claims, m.options.Image()
	if c.requested > 0 && !image.HasRegistered(m.options.Incarnation(), c.requested) {
		heartbeat.StoreClaim = int64(c.requested)
	}
	last, hasLast := ParseWriter(image.LastWriter())
	isInStore := image.LastWriter() == m.writers.confirmed || last.Incarnation == m.options.Incarnation()
	if c.stored.Epoch > 0 && c.stored != c.lost && (!hasLast || isInStore && c.stored.Epoch > last.Epoch) {
		heartbeat.StoredWriter, heartbeat.ReplacedWriter = c.stored.Name(), image.LastWriter()
	}
}
