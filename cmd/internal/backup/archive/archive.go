package archive

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"barnabas/core/env"
	"barnabas/net/objectstore"
)

const (
	dataPrefix     = "v2/data/"
	partialPrefix  = "v2/partial/"
	pointsPrefix   = "v2/points/"
	receiptsPrefix = "v2/receipts/"
	timeLayout     = "20060102T150405.000Z"

	listPageSize = 1000

	minBackoff      = 200 * time.Millisecond
	maxBackoff      = 5 * time.Second
	warningInterval = 10 * time.Second // between warnings of an unavailable store

	// DefaultTimeout is the Timeout of an archive that Location.Open returns.
	DefaultTimeout = 2 * time.Minute
	// Parallelism is how many objects a command reads, writes or deletes at once.
	Parallelism = 8
	// maxTransferBytes bounds the packs that a command reads or writes at once, unless there is only one.
	maxTransferBytes = (Parallelism + 1) * packBytes
)

var (
	// ErrMissing means that an object does not exist.
	ErrMissing = errors.New("missing")
	// ErrCorrupt means that an object is not what was stored.
	ErrCorrupt = errors.New("corrupt")
)

// IsDamage reports whether an error is due to the archive's contents, and not to its store.
func IsDamage(err error) bool { return errors.Is(err, ErrCorrupt) || errors.Is(err, ErrMissing) }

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
	Name      string   // for messages
	Addresses []string // of the location; any two spellings of it have one in common
	Store     Store
	Timeout   time.Duration   // how long a request is retried while the store is unavailable
	Stop      <-chan struct{} // ends all retries once it is closed; may be nil
	Progress  *Progress       // gets the warnings; may be nil

	bucket *objectstore.Store // the Store if it is on S3, or else nil

	warnedAt atomic.Int64 // Unix nanoseconds of the last warning of an unavailable store
}

func (a *Archive) warnf(format string, args ...any) { a.Progress.Logf("warning: "+format, args...) }

// retry repeats a request while the store is unavailable.
func (a *Archive) retry(request func() error) error {
	deadline := time.Now().Add(a.Timeout)
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		err := request()
		switch {
		case err == nil:
			return nil
		case errors.Is(err, env.ErrNotExist):
			return ErrMissing
		case !errors.Is(err, env.ErrStoreUnavailable):
			return withFlagNames(err)
		case !time.Now().Before(deadline):
			return fmt.Errorf("gave up after %v: %w", a.Timeout, withFlagNames(err))
		}
		now, last := time.Now().UnixNano(), a.warnedAt.Load()
		isWarningDue := backoff > minBackoff && now-last >= int64(warningInterval)
		if isWarningDue && a.warnedAt.CompareAndSwap(last, now) {
			a.warnf("retrying for up to %v: %v", a.Timeout, withFlagNames(err))
		}
		select {
		case <-time.After(min(backoff, time.Until(deadline))):
		case <-a.Stop:
			return fmt.Errorf("interrupted: %w", withFlagNames(err))
		}
	}
}

func (a *Archive) put(name string, p []byte) error {
	return a.retry(func() error { return a.Store.Put(name, p) })
}

func (a *Archive) delete(name string) error {
	return a.retry(func() error { return a.Store.Delete(name) })
}

// get reads up to limit bytes of an object.
func (a *Archive) get(name string, offset, limit int64) ([]byte, error) {
	p, n := make([]byte, limit), 0
	err := a.retry(func() (err error) {
		n, err = a.Store.Get(name, offset, p, env.GetFresh)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("object %s: %w", name, err)
	}
	return p[:n], nil
}

// list also adds the objects' storage classes to classes, unless that is nil.
func (a *Archive) list(prefix string, classes storageClasses, visit func(env.ListedObject)) error {
	for after := ""; ; {
		var page env.Listing
		err := a.retry(func() (err error) {
			if a.bucket != nil && classes != nil {
				page, err = a.bucket.ListWithClasses(prefix, after, listPageSize, classes)
			} else {
				page, err = a.Store.List(prefix, after, listPageSize)
			}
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

var dataPattern = regexp.MustCompile(`^v2/data/([a-z0-9]+)/(?:\d+|index-[12]|manifest)$`)

// runOf returns the run that has stored a data object, or "" if the name is not that of one.
func runOf(name string) string {
	for _, pattern := range []*regexp.Regexp{dataPattern, format1DataPattern} {
		if match := pattern.FindStringSubmatch(name); match != nil {
			return match[1]
		}
	}
	return ""
}

// objectSizes maps the names of the stored data objects to their sizes.
type objectSizes map[string]int64

func (a *Archive) listData(classes storageClasses) (objectSizes, error) {
	sizes := objectSizes{}
	for _, prefix := range []string{format1DataPrefix, dataPrefix} {
		err := a.list(prefix, classes, func(o env.ListedObject) {
			if runOf(o.Name) != "" {
				sizes[o.Name] = o.Bytes
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return sizes, nil
}

// check returns an error if a pack of the log is missing or has another size.
func (sizes objectSizes) check(l *Log) error {
	for _, c := range l.Chunks {
		if sizes[c.pack.Name] != c.pack.Bytes {
			return fmt.Errorf("object %s is missing, is archived or has the wrong size", c.pack.Name)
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

var (
	pointPrefixes = []string{format1PointsPrefix, pointsPrefix, receiptsPrefix}
	// Partial manifests are listed first, because a run stores its restore point before it deletes them.
	manifestPrefixes = append([]string{format1PartialPrefix, partialPrefix}, pointPrefixes...)
)

// listManifests returns the manifests under the prefixes, oldest first, and the number of guards
// (format1.go) that it has left out.
func (a *Archive) listManifests(prefixes []string) (entries []Entry, guards int, err error) {
	isListed := map[string]bool{}
	for _, prefix := range prefixes {
		err := a.list(prefix, nil, func(o env.ListedObject) {
			id := strings.TrimPrefix(o.Name, prefix)
			if prefix == receiptsPrefix { // it stands for the first copy, in case that is missing
				o = env.ListedObject{Name: pointsPrefix + id}
			}
			stamp, run, _ := strings.Cut(id, "-")
			switch at, err := time.Parse(timeLayout, stamp); {
			case slices.Contains(guardNames, o.Name):
				guards++
			case err == nil && !isListed[o.Name]:
				isListed[o.Name] = true
				entries = append(entries, Entry{ID: path.Base(o.Name), Time: at, run: run, object: o})
			}
		})
		if err != nil {
			return nil, 0, err
		}
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return a.Time.Compare(b.Time) })
	return entries, guards, nil
}

func (e Entry) isPartial() bool { return path.Base(path.Dir(e.object.Name)) == "partial" }

// isRedundant reports whether the manifest has a second copy and a receipt.
func (e Entry) isRedundant() bool { return strings.HasPrefix(e.object.Name, pointsPrefix) }

func (e Entry) receipt() string { return receiptsPrefix + e.ID }

// copies returns the names of the objects that hold the manifest.
func (e Entry) copies() []string {
	if e.isRedundant() {
		return []string{e.object.Name, dataPrefix + e.run + "/manifest"}
	}
	return []string{e.object.Name}
}

// checkExists returns ErrMissing if the manifest has been deleted.
func (a *Archive) checkExists(e Entry) error {
	_, err := a.get(e.object.Name, 0, 1)
	if errors.Is(err, ErrMissing) && e.isRedundant() {
		if _, receiptErr := a.get(e.receipt(), 0, 1); !errors.Is(receiptErr, ErrMissing) {
			return receiptErr
		}
	}
	return err
}

// deleteManifest leaves the second copy to be pruned as a data object. The receipt goes first, so that an
// interruption leaves an intact restore point. It goes last too, in case its backup has stored it since.
func (a *Archive) deleteManifest(e Entry) error {
	names := []string{e.object.Name}
	if e.isRedundant() {
		names = []string{e.receipt(), e.object.Name, e.receipt()}
	}
	for _, name := range names {
		if err := a.delete(name); err != nil {
			return err
		}
	}
	return nil
}
