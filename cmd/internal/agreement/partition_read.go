package agreement

import (
	"errors"
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// errEvicted has the text by which brokers, too, recognize that a replica has evicted an offset.
var errEvicted = errors.New("its copy is in the object store")

func (p *partition) read(broker int32, from int64) (chunk, error) {
	c, err := p.fetch(broker, from, p.end)
	switch {
	case errors.Is(err, errEvicted):
		c.end, err = p.findLocalStart(broker, from)
	case err == nil && c.batches == nil:
		c.end, err = p.start(broker)
	}
	if err == nil && c.end <= from {
		err = fmt.Errorf("broker %d does not have offset %d", broker, from)
	}
	return c, err
}

// findLocalStart searches for the end of the evicted offsets, which only leaders report.
func (p *partition) findLocalStart(broker int32, evicted int64) (int64, error) {
	local := p.end
	for evicted+1 < local {
		middle := evicted + (local-evicted)/2
		switch _, err := p.fetch(broker, middle, middle+1); {
		case errors.Is(err, errEvicted):
			evicted = middle
		case err != nil:
			return 0, err
		default:
			local = middle
		}
	}
	return local, nil
}

// fetch sends a repair request (core/storage/repair_messages.go) for a whole log. That form returns
// the aborted transactions, and fails unless the replica has reached end.
func (p *partition) fetch(broker int32, from, end int64) (chunk, error) {
	w := protocol.NewWriter(nil)
	w.UUID(p.initial.topicID)
	w.Int32(p.index)
	w.Int64(from)
	w.Int64(end)
	w.Bool(true)
	q := protocol.NewFetchRequest()
	q.Repair = w.Buffer()
	m, err := request[*protocol.FetchResponse](p.cluster, broker, q)
	switch {
	case err != nil:
		return chunk{}, err
	case m.ErrorCode == protocol.ErrClusterAuthorizationFailed:
		return chunk{}, errors.New("reading replicas needs ClusterAction on the cluster")
	case m.ErrorCode != protocol.ErrNone:
		return chunk{}, brokerError(broker, m.ErrorCode)
	case len(m.Repair) == 0:
		return chunk{}, fmt.Errorf("broker %d does not run Barnabas 0.5 or later", broker)
	}
	p.cluster.onRead(len(m.Repair))
	c, err := decodeChunk(m.Repair)
	if err != nil {
		return chunk{}, fmt.Errorf("broker %d, offset %d: %w", broker, from, err)
	}
	return c, nil
}

// decodeChunk decodes a repair response, and checks its batches.
func decodeChunk(response []byte) (c chunk, err error) {
	const field = "FetchResponse.Repair"
	r := protocol.NewReader(response, 0)
	failure := string(r.Raw(int(r.Uvarint(field)), field))
	r.Raw(4*8, field) // the stamp and the next offset
	r.Uvarint(field)  // the size of a hole
	for n := r.Uvarint(field); n > 0 && r.Err() == nil; n-- {
		c.aborted = append(c.aborted, abortedTxn{r.Int64(field), r.Int64(field), r.Int64(field)})
	}
	batches := r.Raw(int(r.Uvarint(field)), field)
	c.cleanEnd = r.Int64(field)
	isCorrupt := r.Bool(field)
	switch {
	case r.Err() != nil:
		return c, r.Err()
	case failure == errEvicted.Error():
		return c, errEvicted
	case failure != "":
		return c, errors.New(failure)
	case isCorrupt:
		return c, errors.New("its log has a corrupt range; see barnabas cluster status")
	}
	for len(c.batches) < len(batches) {
		h, err := record.Check(batches[len(c.batches):])
		if err != nil {
			return c, err
		}
		if int64(h.BaseOffset) < c.end {
			return c, fmt.Errorf("base offset: got %d, want at least %d", h.BaseOffset, c.end)
		}
		c.batches, c.end = batches[:len(c.batches)+h.Length], int64(h.EndOffset())
	}
	return c, nil
}
