package record

import (
	"encoding/binary"
	"fmt"
)

// Marker is a transaction marker, which ends a producer's transaction in a partition. It is the
// only record of a control batch:
//
//	key    int16 version 0, int16 type (0: abort, 1: commit)
//	value  int16 version 0, int32 coordinator epoch
type Marker struct {
	Committed        bool
	CoordinatorEpoch int32
}

// TransactionalBatch is the attribute of transactional batches and of transaction markers.
const TransactionalBatch Attributes = 16

// IsMarker reports whether the batch is a transaction marker.
func (a Attributes) IsMarker() bool { return a.IsTransactional() && a.IsControl() }

// AppendMarker appends the control batch that ends a producer's transaction.
func AppendMarker(dst []byte, m Marker, producer int64, producerEpoch int16, timestamp int64) []byte {
	var key [4]byte
	if m.Committed {
		key[3] = 1
	}
	var value [6]byte
	binary.BigEndian.PutUint32(value[2:], uint32(m.CoordinatorEpoch))
	b := NewBuilder(dst, TransactionalBatch|ControlBatch, 0)
	b.SetProducer(producer, producerEpoch, -1)
	b.Append(timestamp, key[:], value[:])
	return b.Finish(0)
}

// ParseMarker parses the marker in a batch. Requires: h is the batch's header and IsMarker is true.
// Errors: ErrInvalid.
func ParseMarker(batch []byte, h *Header) (m Marker, err error) {
	if h.Count != 1 || h.Attributes.Codec() != 0 {
		return m, fmt.Errorf("%w: transaction marker in a batch of %d records, codec %d", ErrInvalid, h.Count, h.Attributes.Codec())
	}
	err = Walk(batch[HeaderBytes:h.Length], h.Count, func(r *Record) error {
		if len(r.Key) < 4 || len(r.Value) < 6 {
			return fmt.Errorf("%w: transaction marker with a %d-byte key and a %d-byte value", ErrInvalid, len(r.Key), len(r.Value))
		}
		kind := binary.BigEndian.Uint16(r.Key[2:])
		if kind > 1 {
			return fmt.Errorf("%w: transaction marker of unknown type %d", ErrInvalid, kind)
		}
		m = Marker{Committed: kind == 1, CoordinatorEpoch: int32(binary.BigEndian.Uint32(r.Value[2:]))}
		return nil
	})
	return m, err
}
