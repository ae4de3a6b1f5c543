package archive

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
)

const (
	dataPrefix    = "data/"
	partialPrefix = "partial/"
	pointsPrefix  = "points/"
	timeLayout    = "20060102T150405.000Z"

	listPageSize  = 1000
	storeAttempts = 6
	storeBackoff  = 200 * time.Millisecond // doubles with each attempt

	// Parallelism is how many chunks a command reads, writes or deletes at once.
	Parallelism = 8
)

// ErrMissing means that an object does not exist.
var ErrMissing = errors.New("missing")

// Store is the part of objectstore.Store that an archive needs.
type Store interface {
	Put(name string, p []byte) error
	Get(name string, offset int64, p []byte, mode env.GetMode) (int, error)
	List(prefix, after string, limit int) (env.Listing, error)
	Delete(name string) error
	Close()
}

// Archive holds the restore points of one cluster. Its methods may be called concurrently.
type Archive struct {
	Name  string // for messages
	Store Store
}

// retry repeats a request while the store is unavailable.
func retry(request func() error) error {
	for attempt := 1; ; attempt++ {
		switch err := request(); {
		case err == nil:
			return nil
		case errors.Is(err, env.ErrNotExist):
			return ErrMissing
		case attempt == storeAttempts || !errors.Is(err, env.ErrStoreUnavailable):
			return withFlagNames(err)
		}
		time.Sleep(storeBackoff << (attempt - 1))
	}
}

func (a *Archive) put(name string, p []byte) error {
	return retry(func() error { return a.Store.Put(name, p) })
}

func (a *Archive) delete(name string) error {
	return retry(func() error { return a.Store.Delete(name) })
}

// get reads up to limit bytes of an object.
func (a *Archive) get(name string, limit int64) ([]byte, error) {
	p, n := make([]byte, limit), 0
	err := retry(func() (err error) {
		n, err = a.Store.Get(name, 0, p, env.GetFresh)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("object %s: %w", name, err)
	}
	return p[:n], nil
}

func (a *Archive) list(prefix string, visit func(env.ListedObject)) error {
	for after := ""; ; {
		var page env.Listing
		err := retry(func() (err error) {
			page, err = a.Store.List(prefix, after, listPageSize)
			return err
		})
		for _, o := range page.Objects {
			visit(o)
			after = o.Name
		}
		if err != nil || !page.More {
			return err
		}
	}
}

// chunkSizes maps the names of the stored chunks to their sizes.
type chunkSizes map[string]int64

func (a *Archive) listChunks() (chunkSizes, error) {
	sizes := chunkSizes{}
	return sizes, a.list(dataPrefix, func(o env.ListedObject) {
		if chunkPattern.MatchString(o.Name) {
			sizes[o.Name] = o.Bytes
		}
	})
}

// check returns an error if a chunk of the log is missing or has another size.
func (sizes chunkSizes) check(l *Log) error {
	for _, c := range l.Chunks {
		if sizes[l.chunkName(c)] != c.Bytes {
			return fmt.Errorf("object %s is missing or has the wrong size", l.chunkName(c))
		}
	}
	return nil
}

// Entry is a listed manifest.
type Entry struct {
	ID   string
	Time time.Time

	run    string
	object env.ListedObject
}

// listManifests returns the manifests under each prefix in turn, oldest first.
func (a *Archive) listManifests(prefixes ...string) (entries []Entry, err error) {
	for _, prefix := range prefixes {
		err := a.list(prefix, func(o env.ListedObject) {
			stamp, run, _ := strings.Cut(strings.TrimPrefix(o.Name, prefix), "-")
			if at, err := time.Parse(timeLayout, stamp); err == nil {
				entries = append(entries, Entry{ID: path.Base(o.Name), Time: at, run: run, object: o})
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return entries, nil
}

func (e Entry) isPartial() bool { return strings.HasPrefix(e.object.Name, partialPrefix) }

func (a *Archive) readManifest(e Entry) (*Manifest, error) {
	data, err := a.get(e.object.Name, min(e.object.Bytes+1, maxManifestBytes))
	if err != nil {
		return nil, err
	}
	m, err := decodeManifest(data)
	if err != nil {
		return nil, fmt.Errorf("object %s: %w", e.object.Name, err)
	}
	return m, nil
}

// ReadChunk returns the verified batches of a chunk.
func (a *Archive) ReadChunk(id LogID, c Chunk) ([]byte, error) {
	data, err := a.get(id.chunkName(c), c.Bytes+1)
	if err != nil {
		return nil, err
	}
	if int64(len(data)) != c.Bytes || record.Checksum(data) != c.Checksum {
		return nil, fmt.Errorf("object %s: %w: wrong size or checksum", id.chunkName(c), ErrCorrupt)
	}
	return data, nil
}
