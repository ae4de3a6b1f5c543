package restore

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

const (
	storeAttempts   = 4                      // whatever the timeout
	storeBackoff    = 250 * time.Millisecond // doubles with each attempt
	maxStoreBackoff = 4 * time.Second
)

// StoreWorkers is how many objects are read at once.
const StoreWorkers = 16

// storeReader reads from the object store, and retries while it is unavailable.
type storeReader struct {
	env     env.Env
	options Options
}

// retry repeats a request until it succeeds, fails permanently, or has failed for the timeout.
func retry[T any](t *task.Task, o Options, request func() *task.Pending[T]) (T, error) {
	began := t.Loop().Now()
	for attempt, backoff := 1, storeBackoff; ; attempt, backoff = attempt+1, min(2*backoff, maxStoreBackoff) {
		result, err := request().Wait(t)
		if err == nil || errors.Is(err, env.ErrStoreDenied) || errors.Is(err, env.ErrNotExist) {
			return result, err
		}
		if attempt >= storeAttempts && t.Loop().Now().Sub(began) >= o.Timeout {
			return result, err
		}
		if attempt > 1 && o.OnRetry != nil {
			o.OnRetry(err)
		}
		t.Sleep(t.Loop().Now().Add(backoff))
	}
}

func (s storeReader) list(t *task.Task, prefix, after string, limit int) (env.Listing, error) {
	page, err := retry(t, s.options, func() *task.Pending[env.Listing] { return s.env.Store.List(prefix, after, limit) })
	if err != nil {
		err = fmt.Errorf("cannot list the object store: %w", err)
	}
	return page, err
}

// read passes the bytes of an object from an offset on to decode, and reads them once more if that
// fails. problem is set if the object is corrupt or gone, and err if the store has failed.
func (s storeReader) read(t *task.Task, o env.ListedObject, from int64, decode func([]byte) error) (problem, err error) {
	for _, mode := range []env.GetMode{env.GetCached, env.GetFresh} {
		p := make([]byte, max(o.Bytes-from, 0))
		n, err := retry(t, s.options, func() *task.Pending[int] { return s.env.Store.Get(o.Name, from, p, mode) })
		if errors.Is(err, env.ErrNotExist) {
			return fmt.Errorf("object %s was listed, but is gone", o.Name), nil
		}
		if err != nil {
			return nil, fmt.Errorf("cannot read object %s: %w", o.Name, err)
		}
		if problem = decode(p[:n]); problem == nil {
			return nil, nil
		}
	}
	return fmt.Errorf("object %s: %w", o.Name, problem), nil
}

// forEach calls do for the items from several tasks, and stops at the first error.
func forEach[T any](t *task.Task, items []T, do func(*task.Task, T) error) (err error) {
	running, done := StoreWorkers, task.NewSignal(t.Loop())
	for range StoreWorkers {
		t.Loop().Go("read objects", func(t *task.Task) {
			for len(items) > 0 && err == nil {
				item := items[0]
				items = items[1:]
				if failed := do(t, item); err == nil {
					err = failed
				}
			}
			running--
			done.Raise()
		})
	}
	for running > 0 {
		done.Wait(t, task.Never)
	}
	return err
}
