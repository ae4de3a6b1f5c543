package tier

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/history"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// An object store belongs to one history of one cluster, and a cluster has one store. The writer
// objects show both. One that the metadata does not know is from another history (rule R9), and a
// store that lacks the one that the metadata names is not the cluster's (rule R10). Either stops
// tiering on this broker.

// writersMaxAge is how old the last listing of the writers may be when a job begins.
const writersMaxAge = time.Minute

// Writer is a claim of a broker process on the object store.
type Writer struct {
	Epoch       record.Offset // the end of the process's metadata image when it made the claim; see claimAt
	Broker      int32
	Incarnation protocol.UUID
}

// WritersPrefix returns the prefix of a cluster's writer objects, which ends with a slash.
func WritersPrefix(cluster string) string { return cluster + "/writers/" }

// Name returns the writer object's name without the prefix.
func (w Writer) Name() string { return fmt.Sprintf("%d-%d-%s", w.Epoch, w.Broker, w.Incarnation) }

// ParseWriter is the inverse of Name. It returns false for any other name.
func ParseWriter(name string) (Writer, bool) {
	epochField, rest, _ := strings.Cut(name, "-")
	brokerField, idField, _ := strings.Cut(rest, "-")
	epoch, _ := strconv.ParseInt(epochField, 10, 64)
	broker, _ := strconv.ParseInt(brokerField, 10, 32)
	id, _ := ParseTopicID(idField)
	w := Writer{record.Offset(epoch), int32(broker), id}
	return w, w.Name() == name && epoch < math.MaxInt64/2 // a restored metadata log continues above it
}

// Implies reports whether a store with this writer object had the other one. A broker deletes its
// writer objects only after it has stored a later one.
func (w Writer) Implies(other Writer) bool { return w.Broker == other.Broker && w.Epoch >= other.Epoch }

// storeWriters is what a broker knows of the writer objects.
type storeWriters struct {
	// unknown are the listed writers that the image lacked. Removing the object does not clear one,
	// because catalogs may still hold its start markers.
	unknown    []Writer
	own        []Writer // of this broker's processes, as of the last listing
	missing    string   // the image's last writer, if the last listing lacked it
	confirmed  string   // the image's last writer, when a listing last had it
	advised    string   // the missing writer that the log has named, until a listing has it
	freshUntil task.Instant
	stalledFor int // task intervals
}

// hasUnknownWriter reports whether the store may belong to another history. If the image was only
// stale, that ends once it has caught up.
func (m *Manager) hasUnknownWriter() bool {
	w := &m.writers
	w.unknown = slices.DeleteFunc(w.unknown, m.isKnownWriter)
	return len(w.unknown) > 0
}

func (m *Manager) isKnownWriter(w Writer) bool {
	if mutant.On(mutant.AnyClaimIsKnown) {
		w.Epoch = 0
	}
	return m.options.Image().HasRegistered(w.Incarnation, w.Epoch)
}

// isForeignStore reports whether nothing may be uploaded, evicted or deleted, and no marker obeyed.
// After a recovery, the store is the old history's until the operator takes it over (rule S51).
func (m *Manager) isForeignStore() bool {
	return m.writers.missing != "" || m.hasUnknownWriter() || history.StoreHold.IsSet(m.options.Image())
}

// writerError returns why the store's objects may be of an unrelated history, or nil.
func (m *Manager) writerError() error {
	switch prefix := WritersPrefix(m.options.ClusterID); {
	case m.hasUnknownWriter():
		return fmt.Errorf("object %s%s is from a broker process or a moment that this cluster's metadata does not know, "+
			"as happens when a cluster is copied, or restarted from a backup or an empty disk; nothing is uploaded, evicted or deleted; "+
			"correct remote.log.storage.url, run barnabas restore, or see \"Backups and copies\" in TIERED.md; "+
			"if this cluster is the original, stop the copy and do not restore, which would adopt the copy's changes",
			prefix, m.writers.unknown[0].Name())
	case m.writers.missing != "":
		return fmt.Errorf("the object store lacks %s%s, so it is not the one that this cluster uses; nothing is uploaded, "+
			"evicted or deleted; correct remote.log.storage.url or, if the store was lost, create that object empty",
			prefix, m.writers.missing)
	}
	return nil
}

// reportForeignStore is called once per task interval. It gives a stale image time to catch up.
func (m *Manager) reportForeignStore() {
	w := &m.writers
	if m.writerError() == nil {
		w.stalledFor = 0
	} else if w.stalledFor++; w.stalledFor == 2 {
		w.advised = w.missing
		event.TierWriterConflict.Logf(m.env.Log, "tiered storage is stalled: %v", m.writerError())
	}
}

// needsWriters reports whether the last listing of the writers is too old to rely on.
func (m *Manager) needsWriters() bool {
	w := &m.writers
	return m.env.Loop.Now() >= w.freshUntil || w.confirmed == "" && m.options.Image().LastWriter() != ""
}

// listWriters compares the writer objects with the image.
func (m *Manager) listWriters(t *task.Task) error {
	w, prefix, began := &m.writers, WritersPrefix(m.options.ClusterID), m.env.Loop.Now()
	last, hasLast := ParseWriter(m.options.Image().LastWriter())
	var own []Writer
	isFound, stored := false, m.claims.stored // a claim that is stored during the listing need not be in it
	err := m.store.listAll(t, prefix, "", func(_ *task.Task, page []env.ListedObject) error {
		for _, listed := range page {
			writer, ok := ParseWriter(strings.TrimPrefix(listed.Name, prefix))
			if ok && listed.Name == prefix+w.advised {
				// The operator has created it. Meanwhile the metadata may name another writer that was
				// lost with the store, so a stall that continues is logged again.
				w.advised, w.stalledFor = "", 0
			}
			switch isFound = isFound || ok && hasLast && writer.Implies(last); {
			case !ok || slices.Contains(w.unknown, writer):
			case !m.isKnownWriter(writer):
				w.unknown = append(w.unknown, writer)
			case writer.Broker == m.options.Self:
				own = append(own, writer)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if !slices.Contains(own, stored) {
		m.claims.lost = stored
	}
	if mutant.On(mutant.AnyStoreWillDo) {
		isFound = hasLast
	}
	if w.own, w.freshUntil = own, began.Add(writersMaxAge); isFound {
		w.missing, w.confirmed = "", last.Name()
	} else if hasLast {
		w.missing = last.Name()
	}
	return nil
}

// checkWriters returns nil if background work may rely on the store. A foreign store is reported
// for the whole broker, so it ends a job with errObsolete.
func (m *Manager) checkWriters(t *task.Task) (err error) {
	if !m.isForeignStore() && m.needsWriters() {
		err = m.store.inBackground(t, opList, m.listWriters)
	}
	if m.isForeignStore() {
		return errObsolete
	}
	return err
}

// watchWriters does the work on writer objects that no job causes.
func (m *Manager) watchWriters(t *task.Task) {
	w, c := &m.writers, &m.claims
	for t.Sleep(m.afterIntervals(settleIntervals)); !m.stopped; t.Sleep(m.afterIntervals(1)) {
		switch hasClaimed := c.granted > 0; {
		case w.missing != "":
			_ = m.store.inBackground(t, opList, m.listWriters) // all of this is repeated after the interval
		case !hasClaimed && m.states.Len() > 0: // even if the replicas are idle, so that a later copy cannot
			_ = m.claimStore(t, 1)
		case !hasClaimed:
		case m.checkWriters(t) == nil:
			c.hasContested = false
			m.deleteOldWriters(t)
		case m.hasUnknownWriter() && !c.hasContested:
			// A copy of the running cluster knows all earlier claims. A new one stops that copy too,
			// before its deletions are due.
			c.turn.acquire(t, 1)
			c.hasContested = m.storeClaim(t) == nil
			c.turn.release(1)
		}
	}
}

// deleteOldWriters deletes the writer objects that this process's last one implies.
func (m *Manager) deleteOldWriters(t *task.Task) {
	own, stored := m.writers.own, m.claims.stored
	m.writers.own = nil
	if stored == m.claims.lost {
		return
	}
	for _, old := range own {
		if old.Epoch < stored.Epoch && (m.isForeignStore() || m.deleteName(t, WritersPrefix(m.options.ClusterID)+old.Name()) != nil) {
			return // repeated after the next listing
		}
	}
}
