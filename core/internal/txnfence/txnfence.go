// Package txnfence keeps a late request of a producer without KIP-890 out of the producer's next
// transaction (rule S35).
//
// Such a producer keeps its epoch, so its requests do not say which transaction they belong to. Their
// connection does. A client abandons the connection on which a request has timed out, and can then
// continue in three ways. Each leaves a trace at the request's recipient:
//
//	it retries on another connection    the recipient has accepted a request on that one
//	it retries at another broker        the recipient's leadership has begun again
//	it aborts the transaction           the recipient has written an abort marker
//
// After each of these events, the older connections are suspect. A request on one gets a retriable
// error, which only a client that still uses the connection can read and respond to.
package txnfence

import (
	"math"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/task"
)

// Request describes a producer's request and its connection.
type Request struct {
	Epoch      int16
	Sequence   int32 // the first sequence number of a batch, or 0 for a request that is not pipelined
	Received   task.Instant
	Connection uint64
	Opened     task.Instant // when the broker accepted the connection
	// CanRetry is false if an error may harm the client. Its request is then rejected only if the
	// producer has used a newer connection, which a client with one connection per broker never sees.
	CanRetry bool
}

// maxRejections bounds the memory of a Fence. The oldest rejection is forgotten, so that its
// connection has to retry once more.
const maxRejections = 16

// Fence is what one partition or coordinator knows about the connections of one producer epoch. The
// zero value suspects no connection.
type Fence struct {
	epoch      int16
	isSet      bool
	hasCurrent bool
	current    uint64       // the connection of the last accepted request, unless that is suspect too
	since      task.Instant // other connections that were open at this time are suspect
	newest     task.Instant // the latest Opened of an accepted request
	rejections *[]rejection // since then, one for each connection; a pointer, because most fences have none
}

// rejection is what the retry of a rejected request is recognized by.
type rejection struct {
	connection uint64
	at         task.Instant // of the first rejection
	sequence   int32        // of the last rejected batch
}

// isRetriedBy reports whether the client must have read the rejection before it sent the request.
// Pipelined batches have ascending sequence numbers, which wrap around, and a retry does not.
func (j *rejection) isRetriedBy(r *Request) bool {
	isPipelined := (j.sequence-r.Sequence)&math.MaxInt32 > math.MaxInt32/2
	if mutant.On(mutant.PipelinedBatchPassesAsRetry) {
		return true
	}
	return r.Received > j.at && !isPipelined
}

// Covers reports whether the fence knows anything about the producer epoch.
func (f *Fence) Covers(epoch int16) bool { return f.isSet && f.epoch == epoch }

// SuspectAll makes all connections suspect that were open at the given time.
func (f *Fence) SuspectAll(epoch int16, at task.Instant) {
	if !f.Covers(epoch) {
		*f = Fence{epoch: epoch, isSet: true}
	}
	f.since, f.hasCurrent, f.rejections = at, false, nil
}

// Admit reports whether the request may take effect. If not, it records the rejection, so that a
// retry on the same connection passes.
func (f *Fence) Admit(r *Request, now task.Instant) bool {
	switch {
	case !f.Covers(r.Epoch), f.hasCurrent && r.Connection == f.current, r.Opened > f.since:
		return true
	case !r.CanRetry && r.Opened >= f.newest:
		return true
	case f.rejections == nil:
		f.rejections = new([]rejection)
	}
	all := *f.rejections
	if i := slices.IndexFunc(all, func(j rejection) bool { return j.connection == r.Connection }); i >= 0 {
		if all[i].isRetriedBy(r) {
			return true
		}
		all[i].sequence = r.Sequence
		return false
	}
	if len(all) == maxRejections {
		all = slices.Delete(all, 0, 1)
	}
	*f.rejections = append(all, rejection{r.Connection, now, r.Sequence})
	return false
}

// Accept records that an admitted request has taken effect, which makes all other connections suspect.
func (f *Fence) Accept(r *Request, now task.Instant) {
	f.SuspectAll(r.Epoch, now)
	f.current, f.hasCurrent, f.newest = r.Connection, true, max(f.newest, r.Opened)
}
