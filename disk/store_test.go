//go:build unix

package disk

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

// The conformance suite runs against Store in package objectstore.

func storeOptions(t *testing.T) StoreOptions {
	return StoreOptions{Root: filepath.Join(t.TempDir(), "mount", "store"), DataDir: t.TempDir(), MayCreate: true, NoSync: true}
}

func putObjects(t *testing.T, s *Store, names ...string) {
	t.Helper()
	for _, name := range names {
		if err := s.Put(t.Context(), name, []byte(name)); err != nil {
			t.Fatal(err)
		}
	}
}

func listNames(t *testing.T, s *Store, after string) (names []string) {
	t.Helper()
	page, err := s.List(t.Context(), "", after, 100)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range page.Objects {
		names = append(names, o.Name)
	}
	return names
}

// wantAllFail checks that each of the four operations fails with the error and the text.
func wantAllFail(t *testing.T, s *Store, name string, want error, text string) {
	t.Helper()
	_, getErr := s.Get(t.Context(), name, 0, make([]byte, 1))
	_, listErr := s.List(t.Context(), name+"/", "", 1)
	for op, err := range map[string]error{
		"Get": getErr, "List": listErr, "Put": s.Put(t.Context(), name, nil), "Delete": s.Delete(t.Context(), name),
	} {
		if !errors.Is(err, want) || errors.Is(err, env.ErrNotExist) || !strings.Contains(err.Error(), text) {
			t.Errorf("%s %q: got error %v, want %v with %q", op, name, err, want, text)
		}
	}
}

func TestStoreListsInByteOrder(t *testing.T) {
	s := NewStore(storeOptions(t))
	names := []string{"a-b", "a-c/x", "a/b", "a/c/d", "a0", "b"}
	putObjects(t, s, names...)
	for i, after := range append([]string{""}, names...) {
		if got := listNames(t, s, after); !slices.Equal(got, names[i:]) {
			t.Errorf("after %q: got %v, want %v", after, got, names[i:])
		}
	}
}

// The entries that a paged listing reads grow in proportion to the objects.
func TestStoreListingReadsEachDirectoryOnce(t *testing.T) {
	for _, objects := range []int{50, 500} {
		s := NewStore(storeOptions(t))
		var want, got []string
		for i := range objects {
			want = append(want, fmt.Sprintf("topic/%d/%04d", i*2/objects, i))
		}
		putObjects(t, s, want...)
		read := 0
		s.readDir = func(name string) ([]os.DirEntry, error) {
			entries, err := os.ReadDir(name)
			read += len(entries)
			return entries, err
		}
		for page, after := (env.Listing{More: true}), ""; page.More; after = got[len(got)-1] {
			var err error
			if page, err = s.List(t.Context(), "topic/", after, 5); err != nil {
				t.Fatal(err)
			}
			for _, o := range page.Objects {
				got = append(got, o.Name)
			}
		}
		if !slices.Equal(got, want) || read != objects+2 || len(s.cursors.byKey) > 0 {
			t.Errorf("%d objects: listed %d from %d entries, and left %d cursors", objects, len(got), read, len(s.cursors.byKey))
		}
	}
}

// A listing has what was put before it began, although an abandoned one has left a cursor.
func TestStoreListingIsFresh(t *testing.T) {
	s := NewStore(storeOptions(t))
	putObjects(t, s, "a", "b", "d")
	firstPage := func() {
		if _, err := s.List(t.Context(), "", "", 1); err != nil {
			t.Fatal(err)
		}
	}
	firstPage()
	putObjects(t, s, "c")
	firstPage()
	if err := s.Delete(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	if got := listNames(t, s, "a"); !slices.Equal(got, []string{"c", "d"}) {
		t.Errorf("second page: got %v, want [c d]", got)
	}
}

func TestStoreNamesCannotLeaveTheRoot(t *testing.T) {
	options := storeOptions(t)
	s := NewStore(options)
	putObjects(t, s, "a/b")
	outside := filepath.Join(filepath.Dir(options.Root), "outside")
	for _, name := range []string{"../outside", "a/../../outside", outside, "a//b", ".", storeMarkerFile, "a/.b"} {
		wantAllFail(t, s, name, env.ErrStoreUnavailable, "invalid")
	}
	if err := os.Symlink("..", filepath.Join(options.Root, "link")); err != nil {
		t.Fatal(err)
	}
	if err := s.Put(t.Context(), "link/outside", nil); err == nil {
		t.Error("Put followed a link out of the root")
	}
	if _, err := os.Stat(outside); err == nil {
		t.Errorf("%s was created", outside)
	}
}

func TestStoreIsCreatedByTheFirstPut(t *testing.T) {
	options := storeOptions(t)
	reader := options
	reader.MayCreate = false
	wantAllFail(t, NewStore(reader), "a", ErrStoreNotCreated, options.Root)
	s := NewStore(options)
	if names := listNames(t, s, ""); len(names) > 0 {
		t.Errorf("a new store lists %v", names)
	}
	if _, err := os.Stat(options.Root); err == nil {
		t.Error("the root was created before the first Put")
	}
	putObjects(t, s, "a")
	if got := listNames(t, NewStore(reader), ""); !slices.Equal(got, []string{"a"}) {
		t.Errorf("listing: got %v, want [a]", got)
	}
}

func TestUnmountedStoreIsNotEmpty(t *testing.T) {
	options := storeOptions(t)
	follower := options // has only listed
	follower.DataDir = t.TempDir()
	s := NewStore(options)
	putObjects(t, s, "a")
	listNames(t, NewStore(follower), "")
	if err := os.Rename(options.Root, options.Root+".unmounted"); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the root is missing, and then it is an empty mount point
		for _, s := range []*Store{s, NewStore(options), NewStore(follower)} {
			wantAllFail(t, s, "a", env.ErrStoreUnavailable, "has disappeared")
		}
		_ = os.Mkdir(options.Root, 0o700)
	}
	if err := unix.Rename(options.Root+".unmounted", options.Root); err != nil {
		t.Fatal(err)
	}
	putObjects(t, s, "b")
	options.Root += "2"
	putObjects(t, NewStore(options), "a") // another URL is another store
}

func TestStoreRemovesStaleFilesAndEmptyDirectories(t *testing.T) {
	options := storeOptions(t)
	putObjects(t, NewStore(options), "a/b/c")
	for name, age := range map[string]time.Duration{"stale": staleAge + time.Minute, "live": staleAge - time.Minute} {
		name = filepath.Join(options.Root, temporaryPrefix+name)
		if err := errors.Join(os.WriteFile(name, nil, 0o600), os.Chtimes(name, time.Time{}, time.Now().Add(-age))); err != nil {
			t.Fatal(err)
		}
	}
	s := NewStore(options)
	putObjects(t, s, "d")
	if err := s.Delete(t.Context(), "a/b/c"); err != nil {
		t.Fatal(err)
	}
	entries, _ := os.ReadDir(options.Root)
	var got []string
	for _, e := range entries {
		got = append(got, e.Name())
	}
	if want := []string{storeMarkerFile, temporaryPrefix + "live", "d"}; !slices.Equal(got, want) {
		t.Errorf("files: got %v, want %v", got, want)
	}
	if got := listNames(t, s, ""); !slices.Equal(got, []string{"d"}) {
		t.Errorf("listing: got %v, want [d]", got)
	}
}

// Opening a FIFO blocks like a call to an unresponsive network file system.
func TestStoreAbandonsBlockedCalls(t *testing.T) {
	options := storeOptions(t)
	s := NewStore(options)
	putObjects(t, s, "a")
	fifo := filepath.Join(options.Root, "fifo")
	if err := unix.Mkfifo(fifo, 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	results := make(chan error)
	for range 2 * maxStoreCalls {
		go func() {
			_, err := s.Get(ctx, "fifo", 0, make([]byte, 1))
			results <- err
		}()
	}
	for range 2 * maxStoreCalls {
		if err := <-results; !errors.Is(err, env.ErrStoreUnavailable) {
			t.Errorf("got error %v, want %v", err, env.ErrStoreUnavailable)
		}
	}
	writer, err := os.OpenFile(fifo, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	putObjects(t, s, "b")
	s.Close()
}
