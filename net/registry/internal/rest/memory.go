package rest

import (
	"context"
	"net/http"

	"golang.org/x/sync/semaphore"

	"barnabas/net/registry/internal/schemalog"
	"barnabas/net/registry/internal/state"
)

// smallBytes is how much of a body a request may buffer without a reservation. The limit on
// connections bounds the sum, and ordinary requests never wait for another client's transfer.
const smallBytes = 16 << 10

// pool is memory that requests reserve in order of arrival. A request has at most one reservation in
// each pool, and reserves for a transfer before it does for parsing.
type pool struct {
	size int64
	free *semaphore.Weighted
}

func newPool(size int64) pool { return pool{size, semaphore.NewWeighted(size)} }

// reserve waits for the memory. A request that needs more than the pool's size runs alone.
func (p pool) reserve(ctx context.Context, bytes int64) (release func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, schemalog.OperationTimeout)
	defer cancel()
	bytes = min(bytes, p.size)
	if p.free.Acquire(ctx, bytes) != nil {
		return nil, state.Errorf(http.StatusServiceUnavailable, "Other large requests are using the registry's memory; retry later")
	}
	return func() { p.free.Release(bytes) }, nil
}

// reserveTransfer replaces the reservation that lasts until the response has been sent.
func (r *request) reserveTransfer(bytes int64) (err error) {
	r.endTransfer()
	if bytes > smallBytes {
		r.releaseTransfer, err = r.transfers.reserve(r.Context(), bytes)
	}
	return err
}

func (r *request) endTransfer() {
	if r.releaseTransfer != nil {
		r.releaseTransfer()
		r.releaseTransfer = nil
	}
}

// withParsing calls work with the memory to parse a proposal and to compare it with its subject.
func (r *request) withParsing(s *state.State, p state.Proposal, work func() error) error {
	proposed, stored := s.ParseBytes(p)
	release, err := r.parsing.reserve(r.Context(), proposed+stored)
	if err != nil {
		return err
	}
	defer release()
	return work()
}
