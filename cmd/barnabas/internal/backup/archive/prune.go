package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// abandonedAfter is how much older than the newest restore point a partial manifest must be to be
// pruned. A running backup replaces it far more often, and fails safely if it was pruned after all.
const abandonedAfter = time.Hour

// Prune deletes restore points, the progress of abandoned backups, and all chunks that nothing else
// needs. It returns the size of those chunks.
func (a *Archive) Prune(points []Entry) (freed int64, err error) {
	entries, err := a.listManifests(partialPrefix, pointsPrefix)
	if err != nil {
		return 0, err
	}
	// Manifests go first, so that an interruption leaves no restore point without its chunks.
	for _, e := range entries {
		last := entries[len(entries)-1]
		isAbandoned := e.isPartial() && !last.isPartial() && last.Time.Sub(e.Time) > abandonedAfter
		if isAbandoned || slices.Contains(points, e) {
			if err := a.delete(e.object.Name); err != nil {
				return 0, err
			}
		}
	}
	unused, err := a.unusedChunks()
	if err != nil {
		return 0, fmt.Errorf("cannot tell which records are still needed, so none were deleted: %w", err)
	}
	deletions, ctx := errgroup.WithContext(context.Background())
	deletions.SetLimit(Parallelism)
	for name, bytes := range unused {
		if ctx.Err() != nil {
			break
		}
		freed += bytes
		deletions.Go(func() error { return a.delete(name) })
	}
	return freed, deletions.Wait()
}

// unusedChunks returns the chunks that no manifest protects. They are listed first, so the run that
// stored one has a manifest by the time the manifests are listed.
func (a *Archive) unusedChunks() (chunkSizes, error) {
	unused, err := a.listChunks()
	if err != nil {
		return nil, err
	}
	var previous []Entry
	for round := range maxRaces {
		entries, err := a.listManifests(partialPrefix, pointsPrefix)
		if err != nil || round > 0 && slices.Equal(entries, previous) {
			return unused, err
		}
		for _, e := range entries {
			if slices.Contains(previous, e) {
				continue
			}
			// The successor of a missing manifest appears in the next listing.
			if err := a.removeProtected(unused, e); err != nil && !errors.Is(err, ErrMissing) {
				return nil, err
			}
		}
		previous = entries
	}
	return nil, errors.New("other commands keep changing the manifests")
}

func (a *Archive) removeProtected(chunks chunkSizes, e Entry) error {
	m, err := a.readManifest(e)
	if err != nil {
		return err
	}
	for _, l := range m.Logs {
		for _, c := range l.Chunks {
			delete(chunks, l.chunkName(c))
		}
	}
	if e.isPartial() {
		maps.DeleteFunc(chunks, func(name string, _ int64) bool { return chunkPattern.FindStringSubmatch(name)[1] == e.run })
	}
	return nil
}

// CheckComplete returns an error unless the restore point's manifest is intact and all its chunks
// exist. It reads none of them.
func (a *Archive) CheckComplete(e Entry) error {
	p, err := a.ReadPoint(e)
	if err != nil {
		return err
	}
	stored, err := a.listChunks()
	for i := 0; i < len(p.Logs) && err == nil; i++ {
		err = stored.check(&p.Logs[i])
	}
	return err
}
