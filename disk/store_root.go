package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// An unmounted file system looks like a missing or empty directory. Uploading there would hide the
// objects at the next mount, after their records were evicted. So the first Put creates a marker
// in the root, and each broker that has seen the marker records the root's path in its data
// directory. From then on, a root without the marker is an error, even after a restart.
const (
	storeMarkerFile = ".barnabas-store"
	// StoreRecordFile is the file in a data directory that names the directory store in use.
	StoreRecordFile = "object-store"
)

// ErrStoreNotCreated means that a store without MayCreate has no directory, and that a broker could
// create it.
var ErrStoreNotCreated = errors.New("the directory does not exist")

// errStoreEmpty means that the root is missing because nothing has been put yet.
var errStoreEmpty = errors.New("the store has not been created")

// openRoot opens the root and verifies that it is the store. If create is set, it initializes a
// store that the broker has never used.
func (s *Store) openRoot(create bool) (*os.Root, error) {
	wasUsed, err := s.wasUsed() // read first: the record is written only after the marker
	if err != nil {
		return nil, err
	}
	if create && !wasUsed {
		if err := s.initialize(); err != nil {
			return nil, err
		}
	}
	root, err := os.OpenRoot(s.options.Root)
	if err == nil {
		if _, err = root.Lstat(storeMarkerFile); err == nil {
			s.recordUse()
			s.restrictRoot()
		} else if !wasUsed && errors.Is(err, fs.ErrNotExist) {
			err = nil // a new directory, or a copy of a bucket
		}
		if err == nil {
			return root, nil
		}
		_ = root.Close()
	}
	switch {
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	case wasUsed:
		return nil, fmt.Errorf("the directory or its file %s has disappeared; mount its file system, "+
			"or create that file to continue without the earlier objects", storeMarkerFile)
	case s.options.MayCreate:
		return nil, errStoreEmpty
	}
	parent := existingAncestor(s.options.Root)
	if err := checkWritable(parent); err != nil {
		return nil, fmt.Errorf("the directory does not exist and cannot be created in %s: %w", parent, err)
	}
	return nil, ErrStoreNotCreated
}

// wasUsed reports whether the broker has seen the marker in this root before.
func (s *Store) wasUsed() (bool, error) {
	if s.sawMarker.Load() || s.options.DataDir == "" {
		return s.sawMarker.Load(), nil
	}
	var text []byte
	file, err := os.Open(filepath.Join(s.options.DataDir, StoreRecordFile))
	if err == nil {
		defer file.Close()
		text, err = io.ReadAll(io.LimitReader(file, int64(len(s.options.Root))+2)) // enough to tell a longer path
	}
	if err != nil && !isMissing(err) {
		return false, err
	}
	isRecorded := string(text) == s.options.Root+"\n"
	if isRecorded {
		s.isRecorded.Store(true)
	}
	return isRecorded || s.sawMarker.Load(), nil
}

// recordUse durably writes the root's path to the data directory. After a failure the next operation
// tries again. It is no error, because a full data directory needs the store to free space.
func (s *Store) recordUse() {
	s.sawMarker.Store(true)
	s.recording.Lock()
	defer s.recording.Unlock()
	if !s.isRecorded.Load() && s.options.MayCreate && s.options.DataDir != "" {
		s.isRecorded.Store(s.createFile(s.options.DataDir, StoreRecordFile, s.options.Root+"\n") == nil)
	}
}

// restrictRoot closes the root to other users, once. A failure is no error of the operation, because
// some network file systems have no modes, and new objects are private wherever that is possible.
func (s *Store) restrictRoot() {
	if s.options.MayCreate && !s.isRestricted.Swap(true) {
		_ = Restrict(s.options.Root, storeMarkerFile)
	}
}

// initialize durably creates the root and its marker, unless they exist.
func (s *Store) initialize() error {
	dir := s.options.Root
	if _, err := os.Lstat(filepath.Join(dir, storeMarkerFile)); err == nil {
		return nil
	}
	existing := existingAncestor(dir)
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for created := dir; created != existing && !s.options.NoSync; created = filepath.Dir(created) {
		if err := syncDir(filepath.Dir(created)); err != nil {
			return err
		}
	}
	return s.createFile(dir, storeMarkerFile, "")
}

// createFile writes a small file in place, and syncs it and its directory.
func (s *Store) createFile(dir, name, text string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := s.writeFile(root, name, []byte(text), DirMode(dir)&0o666); err != nil {
		return err
	}
	return s.syncParents(root, name)
}

// existingAncestor returns the longest prefix of an absolute path that exists.
func existingAncestor(dir string) string {
	for {
		if _, err := os.Stat(dir); err == nil || dir == filepath.Dir(dir) {
			return dir
		}
		dir = filepath.Dir(dir)
	}
}

// IsWithin reports whether a path is dir or below it. Neither needs to exist. It follows symbolic
// links, so it blocks while a network file system on either path is unresponsive.
func IsWithin(name, dir string) bool {
	resolve := func(name string) string {
		name, _ = filepath.Abs(name)
		existing := existingAncestor(name)
		if target, err := filepath.EvalSymlinks(existing); err == nil {
			return filepath.Join(target, name[len(existing):])
		}
		return name
	}
	relative, err := filepath.Rel(resolve(dir), resolve(name))
	return err == nil && filepath.IsLocal(relative)
}
