package archive

import (
	"errors"
	"sync"

	"golang.org/x/sync/errgroup"

	"barnabas/net/objectstore"
)

// This file has what a bucket's lifecycle rules and versioning change.

// storageClasses maps the names of objects to their S3 storage classes. It is empty for a directory.
type storageClasses map[string]string

// listReadable returns the data objects that a restore could read now.
func (a *Archive) listReadable() (objectSizes, error) {
	classes := storageClasses{}
	sizes, err := a.listData(classes)
	if err != nil {
		return nil, err
	}
	var probes errgroup.Group
	probes.SetLimit(Parallelism)
	var mu sync.Mutex
	drop := func(name string) {
		mu.Lock()
		defer mu.Unlock()
		delete(sizes, name)
	}
	for name, class := range classes {
		switch class {
		case "", "STANDARD", "STANDARD_IA", "ONEZONE_IA", "REDUCED_REDUNDANCY", "GLACIER_IR":
		case "GLACIER", "DEEP_ARCHIVE": // a restored copy of such an object is only temporary
			drop(name)
		default: // only a read shows the tier of INTELLIGENT_TIERING, or what another vendor's class means
			probes.Go(func() error {
				_, err := a.get(name, 0, 1)
				if errors.Is(err, objectstore.ErrArchived) || errors.Is(err, ErrMissing) {
					drop(name)
					return nil
				}
				return err
			})
		}
	}
	return sizes, probes.Wait()
}

// KeepsVersions reports whether a read has shown that the store keeps the contents of deleted objects.
func (a *Archive) KeepsVersions() bool { return a.bucket != nil && a.bucket.IsVersioned() }
