package env

import (
	"errors"

	"barnabas/core/task"
)

// Store is the object store of tiered storage, which all brokers of a cluster share. Names use
// forward slashes and are relative to a prefix that the host chooses.
//
// Every operation completes, because the implementation has a deadline. Nothing is retried.
// Concurrent operations may take effect in any order, and a listing may be stale.
type Store interface {
	// Put stores p under the name, completely or not at all. The caller must never change p again,
	// because a Put that has failed may still be reading it.
	Put(name string, p []byte) *task.Pending[task.Done]
	// Get reads len(p) bytes at offset. A short read occurs only at the end of the object and is not
	// an error. Errors: ErrNotExist.
	Get(name string, offset int64, p []byte, mode GetMode) *task.Pending[int]
	// List returns up to limit objects whose names begin with prefix and sort after the name after,
	// in ascending byte order. The prefix ends with a slash, and includes all levels below it.
	List(prefix, after string, limit int) *task.Pending[Listing]
	// Delete removes an object. A missing object is not an error.
	Delete(name string) *task.Pending[task.Done]
}

// GetMode determines whether a cache in front of the store may serve a Get.
type GetMode uint8

// The get modes.
const (
	GetCached GetMode = iota // a cached copy will do
	GetFresh                 // an earlier result was corrupt, so any cached copy is dropped
)

// Listing is one page of a Store's names.
type Listing struct {
	Objects []ListedObject
	More    bool // further names follow the last one; the page is then not empty
}

// ListedObject is one entry of a Listing.
type ListedObject struct {
	Name  string // includes the prefix of the List call
	Bytes int64
}

// Store errors besides ErrNotExist, to be tested with errors.Is. Treat any other error as
// ErrStoreUnavailable.
var (
	// ErrStoreDenied means that the credentials, the permissions or the bucket are wrong. The
	// operation had no effect.
	ErrStoreDenied = errors.New("the object store denied the request")
	// ErrStoreUnavailable covers all other failures. A Put or Delete may have taken effect, or may
	// do so later.
	ErrStoreUnavailable = errors.New("the object store is unavailable")
)
