package archive

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"barnabas/core/record"
)

// errUnprotected means that chunks may have been pruned, because for a while no manifest named them.
var errUnprotected = errors.New("another command has pruned the progress of this backup; run it again")

// maxRaces limits how often a command starts over because others keep replacing their manifests.
const maxRaces = 20

// Writer adds one restore point. Only NewChunk and PutChunk may be called concurrently.
type Writer struct {
	// History is the one to which the logs belong; see HistoryOf. Begin takes it from their manifest.
	History string

	archive   *Archive
	clusterID string
	run       string
	chunks    atomic.Int64

	protector Entry     // the manifest that protects this run's chunks; zero in an empty archive
	lastPoint time.Time // of the newest restore point when the run began
}

// Begin starts a backup. It returns the logs of the newest manifest, which the backup can extend,
// and warns of those that are damaged.
func (a *Archive) Begin(clusterID string, warn func(error)) (w *Writer, logs []Log, err error) {
	for range maxRaces {
		w = &Writer{archive: a, clusterID: clusterID, run: strings.ToLower(rand.Text()[:8])}
		logs, err = w.readNewest(warn)
		if err == nil {
			err = w.Checkpoint(logs)
		}
		if !errors.Is(err, ErrMissing) && !errors.Is(err, errUnprotected) {
			break
		}
	}
	if err != nil {
		return nil, nil, err
	}
	stored, err := a.listChunks()
	if err != nil {
		return nil, nil, err
	}
	return w, slices.DeleteFunc(logs, func(l Log) bool {
		err := stored.check(&l)
		if err != nil {
			warn(fmt.Errorf("%w, so its partition is copied again", err))
		}
		return err != nil
	}), nil
}

func (w *Writer) readNewest(warn func(error)) ([]Log, error) {
	entries, err := w.archive.listManifests(partialPrefix, pointsPrefix)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if !e.isPartial() {
			w.lastPoint = e.Time
		}
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return a.Time.Compare(b.Time) })
	for _, e := range slices.Backward(entries) {
		switch m, err := w.archive.readManifest(e); {
		case errors.Is(err, ErrCorrupt):
			warn(err)
		case err != nil:
			return nil, err
		case m.ClusterID != w.clusterID:
			return nil, fmt.Errorf("%s holds backups of cluster %q, but this is cluster %q; "+
				"each cluster needs its own location, and so does a restored one", w.archive.Name, m.ClusterID, w.clusterID)
		default:
			w.protector, w.History = e, m.History
			if image, err := DecodeImage(m.Metadata, m.MetadataEnd); err == nil {
				w.History = HistoryOf(image)
			}
			return m.Logs, nil
		}
	}
	return nil, nil
}

// NewChunk describes batches for PutChunk.
func (w *Writer) NewChunk(base, end int64, batches []byte) Chunk {
	return Chunk{
		Base: base, End: end, Run: w.run, Number: w.chunks.Add(1),
		Bytes: int64(len(batches)), Checksum: record.Checksum(batches),
	}
}

// PutChunk stores a chunk durably.
func (w *Writer) PutChunk(id LogID, c Chunk, batches []byte) error {
	return w.archive.put(id.chunkName(c), batches)
}

// Checkpoint records the progress, from which a later backup can resume. The logs' chunks must be
// stored.
func (w *Writer) Checkpoint(logs []Log) error {
	return w.publish(w.newEntry(partialPrefix, time.Now(), w.protector.Time), &Manifest{ClusterID: w.clusterID, History: w.History, Logs: logs})
}

// Commit creates the restore point. The logs' chunks must be stored.
func (w *Writer) Commit(m *Manifest) (*Point, error) {
	e := w.newEntry(pointsPrefix, m.Time, w.lastPoint)
	point, err := newPoint(e.ID, m)
	for i := range m.Logs {
		err = errors.Join(err, m.Logs[i].validate())
	}
	if err != nil {
		return nil, err
	}
	if err := w.checkProtected(); err != nil { // so that a long pause does not expose a point even briefly
		return nil, err
	}
	return point, w.publish(e, m)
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
func (w *Writer) publish(e Entry, m *Manifest) error {
	data, err := m.encode()
	if err != nil {
		return err
	}
	if err := w.archive.put(e.object.Name, data); err != nil {
		return err
	}
	if err := w.checkProtected(); err != nil {
		return errors.Join(err, w.archive.delete(e.object.Name))
	}
	previous := w.protector
	w.protector = e
	if previous.run != w.run {
		return nil
	}
	return w.archive.delete(previous.object.Name)
}

func (w *Writer) checkProtected() error {
	if w.protector.ID == "" {
		return nil
	}
	_, err := w.archive.get(w.protector.object.Name, 1)
	if errors.Is(err, ErrMissing) {
		return errUnprotected
	}
	return err
}
