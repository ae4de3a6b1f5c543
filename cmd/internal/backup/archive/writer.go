package archive

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"barnabas/core/env"
	"barnabas/net/objectstore"
)

// ErrEmpty means that a location which was expected to hold backups has none.
var ErrEmpty = errors.New("the location is empty")

// errUnprotected means that chunks may have been pruned, because for a while no manifest named them.
var errUnprotected = errors.New("another command has pruned the progress of this backup; run it again")

const (
	// maxRaces limits how often a command starts over because others keep replacing their manifests.
	maxRaces = 20
	// undeletableInterval separates the checkpoints of a run that may not delete its earlier ones.
	undeletableInterval = 5 * time.Minute
)

// Writer adds one restore point. Checkpoint may run concurrently with Append and Flush.
type Writer struct {
	packer
	// History is the one to which the logs belong; see HistoryOf. Begin takes it from their manifest.
	History string

	clusterID    string
	protector    Entry      // the manifest that protects this run's chunks; zero in an empty archive
	lastPoint    time.Time  // of the newest restore point when the run began
	indexes      []indexRef // that the new manifests may refer to
	cannotDelete bool       // the store has denied a deletion
}

// Begin starts a backup. It returns the logs of the newest manifest that the backup should extend. With
// mustExist, it returns ErrEmpty instead of starting a new archive.
func (a *Archive) Begin(clusterID string, mustExist bool) (w *Writer, logs []Log, err error) {
	for range maxRaces {
		w = &Writer{packer: packer{archive: a, run: strings.ToLower(rand.Text()[:8])}, clusterID: clusterID}
		w.uploads.SetLimit(Parallelism)
		w.uploadBytes = semaphore.NewWeighted(maxTransferBytes)
		logs, err = w.begin(mustExist)
		if !errors.Is(err, ErrMissing) && !errors.Is(err, errUnprotected) {
			break
		}
	}
	if err != nil {
		return nil, nil, err
	}
	logs, err = w.dropDamaged(logs)
	return w, slices.DeleteFunc(logs, wasteTest(logs)), err
}

// begin protects the logs of the newest manifest, and returns them.
func (w *Writer) begin(mustExist bool) ([]Log, error) {
	entries, guards, err := w.archive.listManifests(manifestPrefixes)
	if err != nil {
		return nil, err
	}
	if mustExist && len(entries) == 0 && guards == 0 {
		return nil, ErrEmpty
	}
	logs, err := w.readNewest(entries)
	// The guards follow the check of the cluster ID, and precede the first object of format 2.
	if err == nil && guards < len(guardNames) {
		err = w.archive.putGuards()
	}
	if err != nil {
		return nil, err
	}
	return logs, w.Checkpoint(logs)
}

func (w *Writer) readNewest(entries []Entry) ([]Log, error) {
	isComplete := map[string]bool{}
	for _, e := range entries {
		if !e.isPartial() {
			w.lastPoint, isComplete[e.run] = e.Time, true
		}
	}
	for _, e := range slices.Backward(entries) {
		if e.isPartial() && isComplete[e.run] {
			continue // it is named after a later time than its restore point, but has fewer chunks
		}
		switch m, err := w.archive.newScanner().scan(e); {
		case errors.Is(err, ErrCorrupt), errors.Is(err, objectstore.ErrArchived):
			w.archive.warnf("%v", err)
		case err != nil:
			return nil, err
		case m.ClusterID != w.clusterID:
			return nil, fmt.Errorf("%s holds backups of cluster %q, but this is cluster %q; "+
				"each cluster needs its own location, and so does a restored one", w.archive.Name, m.ClusterID, w.clusterID)
		default:
			w.continueFrom(e, m)
			return m.Manifest.Logs, nil
		}
	}
	return nil, nil
}

func (w *Writer) continueFrom(e Entry, m *storedManifest) {
	w.protector, w.History, w.indexes = e, m.History, m.Indexes
	if image, err := DecodeImage(m.Metadata, m.MetadataEnd); err == nil {
		w.History = HistoryOf(image) // release 0.8 did not store it
	}
	for _, err := range m.damage {
		w.archive.warnf("%v; its other copy is intact", err)
		w.indexes = nil // so that the next restore point has two copies again
	}
	for _, l := range m.Manifest.Logs {
		if len(l.Chunks) > 0 {
			w.sequence = max(w.sequence, l.Chunks[len(l.Chunks)-1].pack.Sequence)
		}
	}
}

// dropDamaged returns the logs whose packs are readable, and gives up the indexes if one lacks a copy.
func (w *Writer) dropDamaged(logs []Log) ([]Log, error) {
	stored, err := w.archive.listReadable()
	if err != nil {
		return nil, err
	}
	lacksCopy := func(ref indexRef) bool {
		return slices.ContainsFunc(ref.copies(), func(name string) bool { return stored[name] != ref.Bytes })
	}
	if slices.ContainsFunc(w.indexes, lacksCopy) {
		w.indexes = nil
	}
	isReported := map[string]bool{}
	return slices.DeleteFunc(logs, func(l Log) bool {
		err := stored.check(&l)
		if err != nil && !isReported[err.Error()] {
			isReported[err.Error()] = true
			w.archive.warnf("%v, so its partitions are copied again", err)
		}
		return err != nil
	}), nil
}

// Checkpoint records the progress, from which a later backup can resume. The logs' chunks must have
// been flushed.
func (w *Writer) Checkpoint(logs []Log) error {
	if w.cannotDelete && time.Since(w.protector.Time) < undeletableInterval {
		return nil
	}
	indexes := newIndexPlan(logs, w.indexes).kept
	m := &Manifest{ClusterID: w.clusterID, History: w.History, Logs: logs}
	data, err := m.encode(indexes, newStoredIndex(logs, indexes))
	if err != nil {
		return err
	}
	return w.publish(w.newEntry(partialPrefix, time.Now(), w.protector.Time), data)
}

// Commit creates the restore point.
func (w *Writer) Commit(m *Manifest) (*Point, error) {
	m.History = w.History
	e := w.newEntry(pointsPrefix, m.Time, w.lastPoint)
	point, err := newPoint(e.ID, m)
	for _, l := range m.Logs {
		err = errors.Join(err, l.checkSpans(slices.Collect(slices.Chunk(l.Chunks, 1))))
	}
	if err := errors.Join(err, w.Flush()); err != nil {
		return nil, err
	}
	indexes, newest, err := w.storeIndex(m.Logs)
	if err != nil {
		return nil, err
	}
	data, err := m.encode(indexes, newest)
	if err != nil {
		return nil, err
	}
	// The first copy creates the restore point, so the second precedes it.
	if err := w.archive.put(e.copies()[1], data); err != nil {
		return nil, err
	}
	if err := w.checkProtected(); err != nil { // so that a long pause does not expose a point even briefly
		return nil, err
	}
	return point, w.publish(e, data)
}

// storeIndex returns the indexes of a restore point. It stores a new one if the manifest itself would
// list more than about two chunks for each log.
func (w *Writer) storeIndex(logs []Log) (indexes []indexRef, newest storedIndex, err error) {
	plan := newIndexPlan(logs, w.indexes)
	needsObject := plan.merge(2*len(logs) + 16)
	newest = newStoredIndex(logs, plan.kept)
	if !needsObject {
		return plan.kept, newest, nil
	}
	data, err := encodeDocument(newest)
	ref := indexRef{Run: w.run, Bytes: int64(len(data)), Chunks: plan.rest}
	for _, name := range ref.copies() {
		if err == nil {
			err = w.archive.put(name, data)
		}
	}
	return append(plan.kept, ref), storedIndex{}, err
}

// newEntry names a manifest. It sorts after its predecessor even if the clock was set back, because
// pruning would otherwise take the newest restore point for the oldest.
func (w *Writer) newEntry(prefix string, at, predecessor time.Time) Entry {
	e := Entry{Time: time.UnixMilli(max(at.UnixMilli(), predecessor.UnixMilli()+1)).UTC(), run: w.run}
	e.ID = e.Time.Format(timeLayout) + "-" + w.run
	e.object.Name = prefix + e.ID
	return e
}

// publish makes a new manifest the protector. The old one must still exist after the new one is
// stored, or else a prune in between may have seen neither.
func (w *Writer) publish(e Entry, data []byte) error {
	if err := w.archive.put(e.object.Name, data); err != nil {
		return err
	}
	if err := w.checkProtected(); err != nil {
		return errors.Join(err, w.archive.delete(e.object.Name))
	}
	if e.isRedundant() {
		if err := w.storeReceipt(e); err != nil {
			return err
		}
	}
	previous := w.protector
	w.protector = e
	if previous.run != w.run || w.cannotDelete {
		return nil
	}
	err := w.archive.delete(previous.object.Name)
	if errors.Is(err, env.ErrStoreDenied) {
		w.cannotDelete = true
		w.archive.warnf("deletions are denied, so this backup's progress files stay until barnabas backup prune removes them")
		return nil
	}
	return err
}

// storeReceipt records that a restore point was created. If a prune has deleted that point meanwhile, the
// receipt revives it until it is withdrawn, so the run's partial manifest must still protect the chunks.
func (w *Writer) storeReceipt(e Entry) error {
	if err := w.archive.put(e.receipt(), []byte(e.ID+"\n")); err != nil {
		return err
	}
	_, err := w.archive.get(e.object.Name, 0, 1)
	if errors.Is(err, ErrMissing) {
		return w.archive.delete(e.receipt())
	}
	return err
}

func (w *Writer) checkProtected() error {
	if w.protector.ID == "" {
		return nil
	}
	err := w.archive.checkExists(w.protector)
	if errors.Is(err, ErrMissing) {
		return errUnprotected
	}
	return err
}
