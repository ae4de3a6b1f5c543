package doctor

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/disk"
	"barnabas/net/objectstore"
)

// storeProbe tests the operations that a broker needs, on one object under a prefix of its own.
type storeProbe struct {
	*doctor
	store        *objectstore.Store
	prefix, name string
	data         []byte
}

// checkStore tests the object store.
func (d *doctor) checkStore(store *objectstore.Store) {
	d.addItem("store", "", field("url", store.String()))
	p := storeProbe{doctor: d, store: store, prefix: "doctor-" + rand.Text() + "/", data: make([]byte, 4096)}
	p.name = p.prefix + "probe"
	_, _ = rand.Read(p.data) // never fails
	// The listing comes first, because some servers create a misspelled bucket on a put.
	isListed := p.try("list", "be unable to list objects, so it could not upload, evict or read them", p.wantEmpty)
	if d.storeFailure == "" {
		d.store = store
	}
	if !isListed || !p.try("put", "be unable to upload, so tiered topics would fill the local disk", p.put) {
		return
	}
	p.try("list after put", "not find its objects, so it could not evict or read them", func() error {
		return p.wantListing(env.ListedObject{Name: p.name, Bytes: int64(len(p.data))})
	})
	p.try("get a range", "evict nothing, because it cannot read back what it uploads", p.getRange)
	if store.IsVersioned() {
		d.addItem("store", "", field("warning", "the bucket is versioned, so deleting objects frees no space; "+
			"add a lifecycle rule that expires noncurrent versions and delete markers"))
	}
	p.try("delete", "never delete expired objects; remove "+p.name+" from the store yourself", p.delete)
}

// failStore puts the consequence of the first failure into the verdict.
func (d *doctor) failStore(consequence string) { d.storeFailure = cmp.Or(d.storeFailure, consequence) }

// try reports one operation, and returns whether the test can continue.
func (p storeProbe) try(operation, consequence string, run func() error) bool {
	began := time.Now()
	err := run()
	is := "ok"
	switch {
	case errors.Is(err, disk.ErrStoreNotCreated):
		is = "not possible yet: the first upload creates the directory"
	case err != nil:
		is = "FAILED: " + err.Error()
		p.failStore(consequence)
	}
	p.addItem("store", "", field("operation", operation), field("ms", time.Since(began).Milliseconds()), field("is", is))
	return err == nil
}

func (p storeProbe) put() error { return p.store.Put(p.name, p.data) }

func (p storeProbe) wantEmpty() error { return p.wantListing() }

func (p storeProbe) wantListing(want ...env.ListedObject) error {
	page, err := p.store.List(p.prefix, "", 2)
	if err == nil && !slices.Equal(page.Objects, want) {
		return fmt.Errorf("objects under %s: got %v, want %v", p.prefix, page.Objects, want)
	}
	return err
}

func (p storeProbe) getRange() error {
	const offset, length = 1000, 2000
	got := make([]byte, length)
	n, err := p.store.Get(p.name, offset, got, env.GetFresh)
	if err == nil && !bytes.Equal(got[:n], p.data[offset:][:length]) {
		return errors.New("the bytes differ from those that were put")
	}
	return err
}

func (p storeProbe) delete() error {
	if err := p.store.Delete(p.name); err != nil {
		return err
	}
	return p.wantEmpty()
}
