// Package objectstore opens the object store that a broker's config selects: S3 (package s3) or a
// directory (package disk), behind a read cache.
//
// A Store has a blocking API for commands. OnLoop adapts it to env.Store for the broker.
package objectstore

import (
	"context"
	"fmt"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/net/host"
	"barnabas/net/internal/s3"
)

// backend is what S3 and the directory store have in common.
type backend interface {
	Put(ctx context.Context, name string, p []byte) error
	Get(ctx context.Context, name string, offset int64, p []byte) (int, error)
	List(ctx context.Context, prefix, after string, limit int) (env.Listing, error)
	Delete(ctx context.Context, name string) error
	Close()
}

// Options configure Open.
type Options struct {
	// Getenv reads the AWS_ variables that hold keys. It must not be nil.
	Getenv func(name string) string
	// MayCreate is set for a broker. Its first Put creates the directory of a file:// store. Without
	// it, a missing directory is an error, and the data directory is not written.
	MayCreate bool
	// NoSync disables the syncs of a file:// store.
	NoSync bool
}

// Store is an open object store. Its methods block, may be called concurrently, and otherwise behave
// like those of env.Store. A prefix may also be "".
type Store struct {
	backend     backend
	description string
	cache       *cache
	ctx         context.Context
	cancel      context.CancelFunc
}

// Open returns the store in remote.log.storage.url, whether or not tiered storage is enabled. It
// neither contacts nor changes the store, so an error means that the config is wrong. Errors have no
// secrets.
func Open(settings *config.Settings, options Options) (*Store, error) {
	b, description, err := newBackend(settings, options)
	if err != nil {
		return nil, err
	}
	s := &Store{backend: b, description: description, cache: newCache(settings.Long("remote.log.storage.cache.bytes"))}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	return s, nil
}

// String returns the store's URL and, for S3, its endpoint.
func (s *Store) String() string { return s.description }

// IsVersioned reports whether a Get has shown that the store keeps the versions of deleted objects.
func (s *Store) IsVersioned() bool {
	client, isS3 := s.backend.(*s3.Client)
	return isS3 && client.IsVersioned()
}

// Close cancels the operations in progress. Call it once.
func (s *Store) Close() {
	s.cancel()
	s.backend.Close()
	s.cache.close()
}

// Put stores p under the name. The caller must never change p again.
func (s *Store) Put(name string, p []byte) error {
	defer s.cache.invalidate(name)
	return s.backend.Put(s.ctx, name, p)
}

// Get reads len(p) bytes at offset, or fewer at the end of the object.
func (s *Store) Get(name string, offset int64, p []byte, mode env.GetMode) (int, error) {
	if mode == env.GetFresh {
		s.cache.invalidate(name)
		return s.backend.Get(s.ctx, name, offset, p)
	}
	key := s.cache.key(name, offset, len(p))
	if n, ok := s.cache.get(key, p); ok {
		return n, nil
	}
	n, err := s.backend.Get(s.ctx, name, offset, p)
	if err == nil {
		s.cache.offer(key, p[:n])
	}
	return n, err
}

// List returns up to limit objects under the prefix whose names sort after the name after.
func (s *Store) List(prefix, after string, limit int) (env.Listing, error) {
	if limit < 1 {
		return env.Listing{}, fmt.Errorf("limit of a listing: got %d, want at least 1", limit)
	}
	return s.backend.List(s.ctx, prefix, after, limit)
}

// ErrArchived is the env.ErrStoreDenied for an object whose storage class does not allow reads.
var ErrArchived = s3.ErrArchived

// ListWithClasses is like List, and adds each object's storage class to classes if the store is S3.
func (s *Store) ListWithClasses(prefix, after string, limit int, classes map[string]string) (env.Listing, error) {
	if client, isS3 := s.backend.(*s3.Client); isS3 && limit > 0 {
		return client.ListWithClasses(s.ctx, prefix, after, limit, classes)
	}
	return s.List(prefix, after, limit)
}

// Delete removes an object. A missing object is not an error.
func (s *Store) Delete(name string) error {
	defer s.cache.invalidate(name)
	return s.backend.Delete(s.ctx, name)
}

// OnLoop returns the store as an env.Store whose operations complete on the host's loop.
func (s *Store) OnLoop(h *host.Host) env.Store { return loopStore{s, h} }

// loopStore runs each operation on a goroutine. The broker bounds how many run at once.
type loopStore struct {
	store *Store
	host  *host.Host
}

func start[T any](h *host.Host, operation func() (T, error)) *task.Pending[T] {
	pending := task.NewPending[T](h.Loop())
	go func() {
		value, err := operation()
		h.Post(host.Call(func() { pending.Complete(value, err) }), true)
	}()
	return pending
}

func (l loopStore) Put(name string, p []byte) *task.Pending[task.Done] {
	return start(l.host, func() (task.Done, error) { return task.Done{}, l.store.Put(name, p) })
}

func (l loopStore) Get(name string, offset int64, p []byte, mode env.GetMode) *task.Pending[int] {
	return start(l.host, func() (int, error) { return l.store.Get(name, offset, p, mode) })
}

func (l loopStore) List(prefix, after string, limit int) *task.Pending[env.Listing] {
	return start(l.host, func() (env.Listing, error) { return l.store.List(prefix, after, limit) })
}

func (l loopStore) Delete(name string) *task.Pending[task.Done] {
	return start(l.host, func() (task.Done, error) { return task.Done{}, l.store.Delete(name) })
}
