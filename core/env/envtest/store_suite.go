package envtest

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/task"
)

// StoreHarness is an object store under test and the driver of its loop. The store must be empty,
// and must neither fail nor return stale listings.
type StoreHarness struct {
	Store env.Store
	// Other is the same store as seen by another broker. It uses the same loop.
	Other env.Store
	// Run runs the function as a task on the store's loop and waits for it to finish.
	Run func(story func(t *task.Task))
}

// Store runs the conformance suite for env.Store. open returns a fresh harness.
func Store(t *testing.T, open func(t *testing.T) *StoreHarness) {
	checks := []struct {
		name  string
		check func(c storeCheck)
	}{
		{"ranges", storeCheck.checkRanges},
		{"empty object", storeCheck.checkEmptyObject},
		{"missing object", storeCheck.checkMissingObject},
		{"replacement", storeCheck.checkReplacement},
		{"deletion", storeCheck.checkDeletion},
		{"listing", storeCheck.checkListing},
		{"pages", storeCheck.checkPages},
		{"concurrent puts of one name", storeCheck.checkConcurrentPuts},
		{"puts and deletes under one prefix", storeCheck.checkPutsBesideDeletes},
	}
	for _, c := range checks {
		t.Run(c.name, func(t *testing.T) {
			h := open(t)
			h.Run(func(s *task.Task) { c.check(storeCheck{h, t, s}) })
		})
	}
}

// storeCheck is the context of one check. Its methods run in the task, so they must not call Fatal.
type storeCheck struct {
	*StoreHarness
	t    *testing.T
	task *task.Task
}

// objectBytes returns n pseudorandom bytes that depend on the seed.
func objectBytes(seed byte, n int) []byte {
	p := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(p)
	return p
}

func (c storeCheck) await(what string, operations ...*task.Pending[task.Done]) {
	for _, op := range operations {
		if _, err := op.Wait(c.task); err != nil {
			c.t.Errorf("%s: %v", what, err)
		}
	}
}

func (c storeCheck) put(name string, p []byte) { c.await("Put "+name, c.Store.Put(name, p)) }

func (c storeCheck) wantRange(store env.Store, name string, offset int64, length int, mode env.GetMode, want []byte) {
	p := make([]byte, length)
	n, err := store.Get(name, offset, p, mode).Wait(c.task)
	if err != nil || !bytes.Equal(p[:n], want) {
		c.t.Errorf("Get %s, %d bytes at %d: got %d bytes (%.8x) and error %v, want %d bytes (%.8x)",
			name, length, offset, n, p[:n], err, len(want), want)
	}
}

func (c storeCheck) wantMissing(store env.Store, name string, mode env.GetMode) {
	if _, err := store.Get(name, 0, make([]byte, 1), mode).Wait(c.task); !errors.Is(err, env.ErrNotExist) {
		c.t.Errorf("Get %s: got error %v, want %v", name, err, env.ErrNotExist)
	}
}

// list follows the pages of a listing to its end. A page may be shorter than the limit.
func (c storeCheck) list(prefix, after string, limit int) (all []env.ListedObject) {
	for {
		page, err := c.Other.List(prefix, after, limit).Wait(c.task)
		all = append(all, page.Objects...)
		switch n := len(page.Objects); {
		case err != nil:
			c.t.Errorf("List %s after %q: %v", prefix, after, err)
		case n > limit || n == 0 && page.More || n > 0 && page.Objects[0].Name <= after:
			c.t.Errorf("List %s after %q with limit %d: got %+v", prefix, after, limit, page)
		case page.More:
			after = page.Objects[n-1].Name
			continue
		}
		return all
	}
}

func (c storeCheck) wantListing(prefix, after string, limit int, want ...env.ListedObject) {
	if got := c.list(prefix, after, limit); !slices.Equal(got, want) {
		c.t.Errorf("List %s after %q with limit %d:\ngot  %v\nwant %v", prefix, after, limit, got, want)
	}
}

func (c storeCheck) checkRanges() {
	const name, size = "c/t/0/object", 200_000
	data := objectBytes(1, size)
	c.put(name, data)
	for _, r := range [][2]int{
		{0, size},
		{0, 1},
		{0, 2},
		{1, 1},
		{4095, 70_000},
		{size - 1, 1},
		{0, size + 1},
		{size - 10, 100},
		{size, 10},
		{size + 1000, 10},
	} {
		offset, length := r[0], r[1]
		want := data[min(offset, size):min(offset+length, size)]
		// The repetitions reach a cache in front of the store.
		for _, mode := range []env.GetMode{env.GetCached, env.GetCached, env.GetCached, env.GetFresh} {
			c.wantRange(c.Other, name, int64(offset), length, mode, want)
		}
	}
}

func (c storeCheck) checkEmptyObject() {
	const name = "c/t/0/start/marker"
	c.put(name, nil)
	c.wantRange(c.Other, name, 0, 10, env.GetCached, nil)
	c.wantListing("c/", "", 10, env.ListedObject{Name: name})
}

func (c storeCheck) checkMissingObject() {
	c.wantMissing(c.Store, "c/t/0/object", env.GetCached)
	c.wantListing("c/", "", 10)
	c.put("c/t/0/object", []byte("data"))
	c.wantRange(c.Store, "c/t/0/object", 0, 1, env.GetCached, []byte("d"))
	for _, name := range []string{"c/t/0/obj", "c/t/0/object2", "c/t/1/object"} {
		c.wantMissing(c.Store, name, env.GetCached)
	}
}

func (c storeCheck) checkReplacement() {
	const name = "c/topics/t"
	for i, size := range []int{100, 30, 300} {
		data := objectBytes(byte(i), size)
		c.put(name, data)
		c.wantRange(c.Other, name, 0, 1000, env.GetFresh, data)
		for range 3 {
			c.wantRange(c.Other, name, 0, 1000, env.GetCached, data)
		}
		c.wantListing("c/", "", 10, env.ListedObject{Name: name, Bytes: int64(size)})
	}
}

func (c storeCheck) checkDeletion() {
	c.await("Delete in an empty store", c.Store.Delete("c/t/0/a"))
	c.put("c/t/0/a", []byte("a"))
	c.put("c/t/0/ab", []byte("ab"))
	for range 2 {
		c.await("Delete", c.Other.Delete("c/t/0/a"))
		c.wantMissing(c.Store, "c/t/0/a", env.GetFresh)
		c.wantListing("c/", "", 10, env.ListedObject{Name: "c/t/0/ab", Bytes: 2})
	}
	c.await("Delete of the last object", c.Other.Delete("c/t/0/ab"))
	c.wantListing("c/", "", 10)
	c.put("c/t/0/a", []byte("again"))
	c.wantRange(c.Other, "c/t/0/a", 0, 10, env.GetFresh, []byte("again"))
}

func (c storeCheck) checkListing() {
	var all []env.ListedObject // ascending
	for i, name := range strings.Fields(`c/-T_/0/10-0 c/T/1/010-0 c/T/1/020-10 c/T/1/020-5 c/T/1/start/5-0
		c/T/10/010-0 c/T/2/010-0 c/_t/0/010-0 c/topics/T c/topics/_t c2/topics/T`) {
		all = append(all, env.ListedObject{Name: name, Bytes: int64(i)})
	}
	for _, o := range slices.Backward(all) {
		c.put(o.Name, make([]byte, o.Bytes))
	}
	for _, q := range [][2]string{
		{"c/", ""},
		{"c/T/", ""},
		{"c/T/1/", ""},
		{"c/T/1/start/", ""},
		{"c/topics/", ""},
		{"c/T/3/", ""},
		{"d/", ""},
		{"c/T/1/", "c/T/1/"},
		{"c/T/1/", "c/T/1/010-0"},
		{"c/T/1/", "c/T/1/011"},
		{"c/T/1/", "c/T/1/020"},
		{"c/T/1/", "c/T/1/start/5-0"},
		{"c/T/1/", "c/T/1/z"},
		{"c/", "c/T/1/020-10"},
		{"c/", "c/T/15/0"},
	} {
		prefix, after := q[0], q[1]
		want := slices.DeleteFunc(slices.Clone(all), func(o env.ListedObject) bool {
			return !strings.HasPrefix(o.Name, prefix) || o.Name <= after
		})
		for _, limit := range []int{1, 3, 1000} {
			c.wantListing(prefix, after, limit, want...)
		}
	}
}

func (c storeCheck) checkPages() {
	var want []env.ListedObject
	var puts []*task.Pending[task.Done]
	for i := range 24 {
		name := fmt.Sprintf("c/t/0/%020d", i*7)
		want, puts = append(want, env.ListedObject{Name: name, Bytes: 1}), append(puts, c.Store.Put(name, []byte{1}))
	}
	c.await("Put", puts...)
	for _, limit := range []int{8, 23, 24, 25, 5000} {
		c.wantListing("c/t/0/", "", limit, want...)
	}
}

// checkConcurrentPuts checks that readers and the final state never have a mixture or a part.
func (c storeCheck) checkConcurrentPuts() {
	const name, size = "c/t/0/object", 100_000
	var versions [][]byte
	var puts []*task.Pending[task.Done]
	for i, store := range []env.Store{c.Store, c.Other, c.Store, c.Other} {
		versions = append(versions, objectBytes(byte(i), size+i))
		puts = append(puts, store.Put(name, versions[i]))
	}
	check := func(mayBeMissing bool) {
		p := make([]byte, 2*size)
		n, err := c.Other.Get(name, 0, p, env.GetFresh).Wait(c.task)
		isVersion := err == nil && slices.ContainsFunc(versions, func(v []byte) bool { return bytes.Equal(v, p[:n]) })
		if !isVersion && (!mayBeMissing || !errors.Is(err, env.ErrNotExist)) {
			c.t.Errorf("Get: got %d bytes and error %v, want the bytes of one Put", n, err)
		}
	}
	check(true)
	c.await("Put", puts...)
	check(false)
	if got := c.list("c/", "", 10); len(got) != 1 {
		c.t.Errorf("List: got %v, want one object", got)
	}
}

// checkPutsBesideDeletes deletes the last object under a prefix while another is being put there.
func (c storeCheck) checkPutsBesideDeletes() {
	const rounds = 20
	name := func(i int) string { return fmt.Sprintf("c/t/0/%d", i) }
	for i := range rounds {
		c.await("Put beside Delete", c.Other.Delete(name(i)), c.Store.Put(name(i+1), []byte{1}))
	}
	c.wantListing("c/", "", 10, env.ListedObject{Name: name(rounds), Bytes: 1})
}
