package tier

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// Limits of a broker's concurrent requests to the object store.
const (
	maxPuts  = 4
	maxGets  = 16
	maxOther = 4 // listings and deletions
	// maxBackgroundOther is the part of maxOther that background work may use, so that a reader's
	// listing never queues behind it.
	maxBackgroundOther = 2
)

// operation is a kind of request to the object store.
type operation uint8

const (
	opPut operation = iota
	opGet
	opList
	opDelete
	numOperations
)

func (op operation) String() string { return [...]string{"put", "get", "list", "delete"}[op] }

var errStopped = errors.New("the broker is stopping")

// storeClient bounds the concurrent requests to the object store, and backs off after failures.
// Each call makes one attempt. Its errors name the object.
type storeClient struct {
	env                           env.Env
	stats                         *Stats
	puts, gets, other, background semaphore
	health                        storeHealth
	stopped                       bool
}

func newStoreClient(e env.Env, stats *Stats) storeClient {
	return storeClient{
		env: e, stats: stats, health: storeHealth{env: e}, puts: semaphore{free: maxPuts}, gets: semaphore{free: maxGets},
		other: semaphore{free: maxOther}, background: semaphore{free: maxBackgroundOther},
	}
}

func (s *storeClient) put(t *task.Task, name string, p []byte) error {
	_, err := sendRequest(t, s, opPut, name, &s.puts, func() *task.Pending[task.Done] {
		s.stats.Puts++
		return s.env.Store.Put(name, p)
	})
	if err == nil {
		s.stats.UploadedBytes += int64(len(p))
	}
	return err
}

// get fills p. A short read is an error.
func (s *storeClient) get(t *task.Task, name string, offset int64, p []byte, mode env.GetMode) error {
	n, err := sendRequest(t, s, opGet, name, &s.gets, func() *task.Pending[int] {
		s.stats.Gets++
		return s.env.Store.Get(name, offset, p, mode)
	})
	if err != nil {
		return err
	}
	if s.stats.DownloadedBytes += int64(n); n != len(p) {
		return fmt.Errorf("get %s: bytes at position %d: got %d, want %d", name, offset, n, len(p))
	}
	return nil
}

// list returns one page of names. If it has More set, its last name sorts after the given one.
func (s *storeClient) list(t *task.Task, prefix, after string) (env.Listing, error) {
	page, err := sendRequest(t, s, opList, prefix, &s.other, func() *task.Pending[env.Listing] {
		s.stats.Lists++
		return s.env.Store.List(prefix, after, s.env.Knobs.Of(simhook.KnobListPage))
	})
	if n := len(page.Objects); err == nil && page.More && (n == 0 || page.Objects[n-1].Name <= after) {
		return env.Listing{}, fmt.Errorf("list %s: the listing does not advance past %q", prefix, after)
	}
	return page, err
}

// listAll calls visit for each page of the names after the given one, until visit returns an error.
func (s *storeClient) listAll(t *task.Task, prefix, after string, visit func(*task.Task, []env.ListedObject) error) error {
	for {
		page, err := s.list(t, prefix, after)
		if err == nil {
			err = visit(t, page.Objects)
		}
		if err != nil || !page.More {
			return err
		}
		after = page.Objects[len(page.Objects)-1].Name
	}
}

func (s *storeClient) delete(t *task.Task, name string) error {
	_, err := sendRequest(t, s, opDelete, name, &s.other, func() *task.Pending[task.Done] {
		s.stats.Deletes++
		return s.env.Store.Delete(name)
	})
	return err
}

// inBackground runs listings or deletions for which no client is waiting.
func (s *storeClient) inBackground(t *task.Task, op operation, do func(*task.Task) error) error {
	s.background.acquire(t, 1)
	s.health.awaitRetry(t, op, maxBackoff)
	err := do(t)
	s.background.release(1)
	return err
}

// maxReadBackoff caps the backoff of requests for which clients may be waiting.
const maxReadBackoff = 2 * time.Second

// sendRequest makes one request, once it has a slot and the backoff has passed. It returns
// errStopped after Stop, even if the request succeeded.
func sendRequest[T any](
	t *task.Task, s *storeClient, op operation, name string, slots *semaphore, send func() *task.Pending[T],
) (result T, err error) {
	if s.env.Store == nil {
		return result, errNoStore
	}
	slots.acquire(t, 1)
	defer slots.release(1)
	if op == opGet || op == opList {
		s.health.awaitRetry(t, op, maxReadBackoff)
	} else {
		s.health.awaitRetry(t, op, maxBackoff)
	}
	if s.stopped {
		return result, errStopped
	}
	failures := s.health.backoffs[op].failures
	switch result, err = send().Wait(t); {
	case s.stopped:
		return result, errStopped
	case err == nil:
		s.health.succeeded(op)
		return result, nil
	case op == opGet && errors.Is(err, env.ErrNotExist): // concerns only this object
		s.stats.Errors++
		return result, fmt.Errorf("%s %s: %w", op, name, err)
	case !isStoreFailure(err):
		err = fmt.Errorf("%w: %s", env.ErrStoreUnavailable, err.Error())
	}
	s.stats.Errors++
	err = fmt.Errorf("%s %s: %w", op, name, err)
	s.health.failed(op, failures, err)
	return result, err
}

// isStoreFailure reports whether the error concerns the object store as a whole.
func isStoreFailure(err error) bool {
	return errors.Is(err, env.ErrStoreUnavailable) || errors.Is(err, env.ErrStoreDenied)
}
