package archive

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

// abandonedAfter is how much older than the newest restore point a partial manifest must be to be
// pruned. A running backup replaces it far more often, and fails safely if it was pruned after all.
const abandonedAfter = time.Hour

// Prune deletes restore points, the progress of abandoned backups, and all data objects that nothing
// else needs. It returns the size of those objects.
func (a *Archive) Prune(points []Entry) (freed int64, err error) {
	entries, _, err := a.listManifests(manifestPrefixes)
	if err != nil {
		return 0, err
	}
	var newest time.Time
	for _, e := range entries {
		if !e.isPartial() {
			newest = e.Time
		}
	}
	// Manifests go first, so that an interruption leaves no restore point without its chunks.
	for _, e := range entries {
		isAbandoned := e.isPartial() && newest.Sub(e.Time) > abandonedAfter
		isChosen := slices.ContainsFunc(points, func(p Entry) bool { return p.object.Name == e.object.Name })
		if isAbandoned || isChosen {
			if err := a.deleteManifest(e); err != nil {
				return 0, err
			}
		}
	}
	unused, err := a.unusedData()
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

// unusedData returns the data objects that no manifest protects. They are listed first, so the run
// that stored one has a manifest by the time the manifests are listed.
func (a *Archive) unusedData() (objectSizes, error) {
	unused, err := a.listData(nil)
	if err != nil {
		return nil, err
	}
	var previous []Entry
	s := a.newScanner()
	for round := range maxRaces {
		entries, _, err := a.listManifests(manifestPrefixes)
		if err != nil || round > 0 && slices.Equal(entries, previous) {
			return unused, err
		}
		for _, e := range entries {
			if slices.Contains(previous, e) {
				continue
			}
			// The successor of a missing manifest appears in the next listing.
			if err := s.removeProtected(unused, e); err != nil && !errors.Is(err, ErrMissing) {
				return nil, err
			}
		}
		previous = entries
	}
	return nil, errors.New("other commands keep changing the manifests")
}

func (s *scanner) removeProtected(objects objectSizes, e Entry) error {
	m, err := s.scan(e)
	// A backup stores a partial manifest before it can tell that its indexes were just pruned. It then
	// deletes that manifest, and starts over.
	isDoomed := e.isPartial() && errors.Is(err, errIndexMissing)
	if err != nil && !isDoomed {
		return err
	}
	if e.isPartial() {
		maps.DeleteFunc(objects, func(name string, _ int64) bool { return strings.Contains(name, e.run) && runOf(name) == e.run })
	}
	if isDoomed {
		return nil
	}
	documents := e.copies()
	for _, ref := range m.Indexes {
		documents = append(documents, ref.copies()...)
	}
	for _, name := range documents {
		delete(objects, name)
	}
	for _, l := range m.Manifest.Logs {
		for _, c := range l.Chunks {
			delete(objects, c.pack.Name)
		}
	}
	return nil
}

// CheckComplete returns an error unless the restore point's manifest is intact and all its packs
// exist and are readable. It verifies none of them.
func (a *Archive) CheckComplete(e Entry) error {
	p, err := a.ReadPoint(e)
	if err != nil {
		return err
	}
	stored, err := a.listReadable()
	for i := 0; i < len(p.Logs) && err == nil; i++ {
		err = stored.check(&p.Logs[i])
	}
	return err
}
