package storage

import (
	"cmp"
	"fmt"

	"barnabas/core/record"
	"barnabas/core/task"
)

// donor is a Donor within one attempt.
type donor struct {
	send    Donor
	isLocal bool  // the log itself
	failure error // set once a request got no response; the attempt then sends no more
}

// donation is a verified response.
type donation struct {
	repairResponse
	headers []record.Header // of the batches; empty if no donor has the first
	// unknown is the error of a donor that may have the batch. Such a donor never counts as lacking it.
	unknown   error
	isEvicted bool // a donor has the batch only in the object store
}

// each yields the batches.
func (m *donation) each(yield func(*record.Header, []byte) bool) {
	p := m.batches
	for i := range m.headers {
		h := &m.headers[i]
		if !yield(h, p[:h.Length]) {
			return
		}
		p = p[h.Length:]
	}
}

// fetch returns batches from the first donor that has the requested offset. If none has, it
// returns the lowest later offset that one may have. Errors: errStale.
func (r *repair) fetch(t *task.Task, donors []*donor, q repairRequest) (donation, error) {
	q.partitionKey = partitionKey{r.log.TopicID, r.log.Partition}
	lack := donation{repairResponse: repairResponse{next: q.end}}
	for _, d := range donors {
		m, err := r.ask(t, d, q)
		if stale := r.checkStale(); stale != nil {
			return lack, stale
		}
		switch {
		case err != nil:
			lack.unknown, lack.isEvicted = err, lack.isEvicted || m.failure == errEvicted.Error()
		case len(m.headers) > 0:
			return m, nil
		case m.next > q.from && (m.next < lack.next || m.next == lack.next && lack.holeBytes == 0):
			lack.next, lack.holeBytes = m.next, m.holeBytes
		}
	}
	return lack, nil
}

// storeDonor returns the object store as a donor, or nil without a reader. It fills only holes,
// because a merge needs the state of its sources.
func storeDonor(read StoreReader) *donor {
	if read == nil {
		return nil
	}
	return &donor{send: func(t *task.Task, request []byte) ([]byte, error) {
		var m repairResponse
		q, err := decodeRepairRequest(request)
		if err == nil {
			m.batches, err = read(t, q.from)
		}
		return m.encode(), err
	}}
}

// fetchWithStore is fetch from all donors and, if one has evicted the offset, from the object store.
func (r *repair) fetchWithStore(t *task.Task, q repairRequest) (donation, error) {
	m, err := r.fetch(t, r.donors, q)
	if err != nil || !m.isEvicted || r.store == nil {
		return m, err
	}
	stored, err := r.fetch(t, []*donor{r.store}, q)
	if err != nil || len(stored.headers) > 0 {
		return stored, err
	}
	m.unknown = cmp.Or(stored.unknown, m.unknown)
	return m, nil
}

// ask sends one request. The donor runs in a task of its own, so that Close does not wait for it.
func (r *repair) ask(t *task.Task, d *donor, q repairRequest) (m donation, err error) {
	if d.failure != nil {
		return m, d.failure
	}
	var response []byte
	responded, isDone := task.NewSignal(t.Loop()), false
	t.Loop().Go("fetch for a repair", func(t *task.Task) {
		response, d.failure = d.send(t, q.encode())
		isDone = true
		responded.Raise()
	})
	for !isDone {
		if responded.Wait(t, t.Loop().Now().Add(retryDelay)); r.checkStale() != nil {
			return m, errStale
		}
	}
	if d.failure != nil {
		return m, d.failure
	}
	if m.repairResponse, err = decodeRepairResponse(response); err != nil {
		return m, err
	}
	if m.failure != "" {
		return m, fmt.Errorf("another replica cannot serve offset %d: %s", q.from, m.failure)
	}
	m.headers, err = r.verify(d, m.batches, q)
	return m, err
}

// verify returns the headers of the batches, up to the first that belongs to another history. A
// batch's checksum omits its offset and leader epoch, so those are compared with the log. Its own
// batches are valid even where it does not know the epoch, or a loss would include them.
func (r *repair) verify(d *donor, p []byte, q repairRequest) (headers []record.Header, err error) {
	for at := q.from; len(p) > 0 && at < q.end; {
		h, err := record.Check(p)
		if err != nil {
			return nil, err
		}
		if h.EndOffset() <= at || h.BaseOffset < at && len(headers) > 0 {
			return nil, fmt.Errorf("another replica sent offsets %d to %d, want %d", h.BaseOffset, h.LastOffset(), at)
		}
		first := max(h.BaseOffset, at)
		last := max(first, min(h.EndOffset(), q.end)-1)
		contradicts := func(offset record.Offset) bool {
			want := r.log.epochs.At(offset)
			return want != h.LeaderEpoch && (want >= 0 || !d.isLocal)
		}
		if contradicts(first) || contradicts(last) {
			break
		}
		headers, at, p = append(headers, h), h.EndOffset(), p[h.Length:]
	}
	return headers, nil
}

// hasAllRecords reports whether compaction has removed no record of the batch.
func hasAllRecords(h *record.Header) bool {
	return record.Offset(h.Count) == h.EndOffset()-h.BaseOffset
}
