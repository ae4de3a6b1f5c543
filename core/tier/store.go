package tier

import (
	"barnabas/core/env"
	"barnabas/core/task"
)

// storeClient bounds the concurrent requests to the object store, and backs off after failures.
// Each call makes one attempt. Its errors name the object.
type storeClient struct{}

func (s *storeClient) put(t *task.Task, name string, p []byte) error { panic("SKELETON") }

// get fills p. A short read is an error.
func (s *storeClient) get(t *task.Task, name string, offset int64, p []byte, mode env.GetMode) error {
	panic("SKELETON")
}

func (s *storeClient) list(t *task.Task, prefix, after string) (env.Listing, error) {
	panic("SKELETON")
}

func (s *storeClient) delete(t *task.Task, name string) error { panic("SKELETON") }
