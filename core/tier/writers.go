package tier

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// An object store belongs to one history of one cluster (rule R9). Each broker process stores a
// writer object, which names its registration, before it stores anything else. A writer that the
// metadata does not know ran in another history, and stops tiering on this broker.

// writersMaxAge is how old the last listing of the writers may be when a job begins.
const writersMaxAge = time.Minute

// Writer is the registration of a broker process that has used the object store.
type Writer struct {
	Epoch       record.Offset // the broker epoch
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

// storeWriters is what a broker knows of the writer objects.
type storeWriters struct {
	// unknown are the listed writers that the image lacked. Removing the object does not clear one,
	// because catalogs may still hold its start markers.
	unknown    []Writer
	earlier    []Writer // this broker's previous processes, as of the last listing
	freshUntil task.Instant
	claimed    Writer // the writer that this process has stored
	stalledFor int    // task intervals
}

// hasUnknownWriter reports whether the store may belong to another history. If the image was only
// stale, that ends once it has caught up.
func (m *Manager) hasUnknownWriter() bool {
	w := &m.writers
	w.unknown = slices.DeleteFunc(w.unknown, m.isKnownWriter)
	return len(w.unknown) > 0
}

func (m *Manager) isKnownWriter(w Writer) bool {
	return m.options.Image().HasRegistered(w.Incarnation, w.Epoch)
}

// writerError returns the error to report while hasUnknownWriter holds, and otherwise nil.
func (m *Manager) writerError() error {
	if !m.hasUnknownWriter() {
		return nil
	}
	return fmt.Errorf("object %s%s is from a broker process that this cluster's metadata does not know, "+
		"as happens when a cluster is copied, or restarted from a backup or an empty disk; nothing is uploaded, evicted or deleted; "+
		"correct remote.log.storage.url, run barnabas restore, or see \"Backups and copies\" in TIERED.md",
		WritersPrefix(m.options.ClusterID), m.writers.unknown[0].Name())
}

// reportUnknownWriter is called once per task interval. It gives a stale image time to catch up.
func (m *Manager) reportUnknownWriter() {
	w := &m.writers
	if !m.hasUnknownWriter() {
		w.stalledFor = 0
	} else if w.stalledFor++; w.stalledFor == 2 {
		m.env.Talk.Say("tiered storage is stalled: " + m.writerError().Error())
	}
}

// listWriters looks for unknown writers, unless that was done recently and refresh is not set.
func (m *Manager) listWriters(t *task.Task, refresh bool) error {
	w, prefix, began := &m.writers, WritersPrefix(m.options.ClusterID), m.env.Loop.Now()
	if !refresh && began < w.freshUntil {
		return nil
	}
	var earlier []Writer
	err := m.store.listAll(t, prefix, "", func(_ *task.Task, page []env.ListedObject) error {
		for _, listed := range page {
			switch writer, ok := ParseWriter(strings.TrimPrefix(listed.Name, prefix)); {
			case !ok || slices.Contains(w.unknown, writer):
			case !m.isKnownWriter(writer):
				w.unknown = append(w.unknown, writer)
			case writer.Broker == m.options.Self:
				earlier = append(earlier, writer)
			}
		}
		return nil
	})
	if err == nil {
		w.earlier, w.freshUntil = earlier, began.Add(writersMaxAge)
	}
	return err
}

// checkWriters returns nil if background work may rely on the store. An unknown writer is reported
// for the whole broker, so it ends a job with errObsolete.
func (m *Manager) checkWriters(t *task.Task) (err error) {
	if !m.hasUnknownWriter() && m.env.Loop.Now() >= m.writers.freshUntil {
		err = m.store.inBackground(t, opList, func(t *task.Task) error { return m.listWriters(t, false) })
	}
	if m.hasUnknownWriter() {
		return errObsolete
	}
	return err
}

// ownWriter returns this process's writer, or false if an older controller has registered it.
func (m *Manager) ownWriter() (Writer, bool) {
	b := m.options.Image().Brokers.At(m.options.Self)
	if b == nil {
		return Writer{}, false
	}
	w := Writer{record.Offset(b.Epoch), b.ID, b.Incarnation}
	return w, m.isKnownWriter(w)
}

// claimStore is checkWriters for work that stores objects. It lists again after it has stored the
// writer object, so that of two histories that begin together at least one sees the other.
func (m *Manager) claimStore(t *task.Task) error {
	own, ok := m.ownWriter()
	if err := m.checkWriters(t); err != nil || !ok || own == m.writers.claimed {
		return err
	}
	err := m.store.put(t, WritersPrefix(m.options.ClusterID)+own.Name(), nil)
	if err == nil {
		err = m.store.inBackground(t, opList, func(t *task.Task) error { return m.listWriters(t, true) })
	}
	if err != nil {
		return err
	}
	m.writers.claimed = own
	return m.checkWriters(t)
}

// claimEarly claims the store for a broker with tiered replicas even if they are idle, so that a
// later copy of the cluster cannot. It then deletes the writers of the broker's earlier processes.
func (m *Manager) claimEarly(t *task.Task) {
	w := &m.writers
	if own, ok := m.ownWriter(); !ok || m.states.Len() == 0 || own != w.claimed && m.claimStore(t) != nil {
		return
	}
	earlier := w.earlier
	w.earlier = nil
	for _, old := range earlier {
		if old.Epoch < w.claimed.Epoch && !m.hasUnknownWriter() {
			_ = m.deleteName(t, WritersPrefix(m.options.ClusterID)+old.Name()) // repeated after the next listing
		}
	}
}
