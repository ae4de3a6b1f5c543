package segment

import (
	"encoding/binary"
	"fmt"

	"barnabas/core/record"
)

// ProducerState is a producer's entry in a Kafka snapshot. It holds only the last batch, not the
// four before it.
type ProducerState struct {
	ID               int64
	Epoch            int16
	LastSequence     int32         // −1: no batch is known
	LastOffset       record.Offset // −1: no batch is known
	OffsetDelta      int32         // last minus first offset of the last batch
	Timestamp        int64         // max timestamp of the last batch, in milliseconds
	CoordinatorEpoch int32         // −1: none of its transactions has ended
	TxnFirstOffset   record.Offset // −1: it has no open transaction
}

const (
	snapshotVersion     = 1
	snapshotHeaderBytes = 10
	snapshotCRCStart    = 6 // the version and the CRC come before this
	producerEntryBytes  = 46
)

// EncodeProducers returns the content of a .snapshot file.
func EncodeProducers(producers []ProducerState) []byte {
	p := make([]byte, snapshotHeaderBytes, snapshotHeaderBytes+len(producers)*producerEntryBytes)
	binary.BigEndian.PutUint16(p, snapshotVersion)
	binary.BigEndian.PutUint32(p[snapshotCRCStart:], uint32(len(producers)))
	for _, s := range producers {
		p = binary.BigEndian.AppendUint64(p, uint64(s.ID))
		p = binary.BigEndian.AppendUint16(p, uint16(s.Epoch))
		p = binary.BigEndian.AppendUint32(p, uint32(s.LastSequence))
		p = binary.BigEndian.AppendUint64(p, uint64(s.LastOffset))
		p = binary.BigEndian.AppendUint32(p, uint32(s.OffsetDelta))
		p = binary.BigEndian.AppendUint64(p, uint64(s.Timestamp))
		p = binary.BigEndian.AppendUint32(p, uint32(s.CoordinatorEpoch))
		p = binary.BigEndian.AppendUint64(p, uint64(s.TxnFirstOffset))
	}
	binary.BigEndian.PutUint32(p[2:], record.Checksum(p[snapshotCRCStart:]))
	return p
}

// DecodeProducers reads a .snapshot file. Errors: ErrInvalid, ErrVersion.
func DecodeProducers(p []byte) ([]ProducerState, error) {
	if len(p) < snapshotHeaderBytes {
		return nil, fmt.Errorf("producer snapshot: %w: %d bytes is too short for a header", ErrInvalid, len(p))
	}
	if version := int16(binary.BigEndian.Uint16(p)); version != snapshotVersion {
		return nil, fmt.Errorf("producer snapshot: %w: %d", ErrVersion, version)
	}
	if storedCRC, is := binary.BigEndian.Uint32(p[2:]), record.Checksum(p[snapshotCRCStart:]); storedCRC != is {
		return nil, fmt.Errorf("producer snapshot: %w: CRC-32C: got %08x, want %08x", ErrInvalid, is, storedCRC)
	}
	count, rest := int32(binary.BigEndian.Uint32(p[snapshotCRCStart:])), p[snapshotHeaderBytes:]
	if int64(count)*producerEntryBytes != int64(len(rest)) {
		return nil, fmt.Errorf("producer snapshot: %w: %d entries in %d bytes", ErrInvalid, count, len(rest))
	}
	producers := make([]ProducerState, count)
	for i := range producers {
		e := rest[i*producerEntryBytes:]
		producers[i] = ProducerState{
			ID:               int64(binary.BigEndian.Uint64(e)),
			Epoch:            int16(binary.BigEndian.Uint16(e[8:])),
			LastSequence:     int32(binary.BigEndian.Uint32(e[10:])),
			LastOffset:       record.Offset(binary.BigEndian.Uint64(e[14:])),
			OffsetDelta:      int32(binary.BigEndian.Uint32(e[22:])),
			Timestamp:        int64(binary.BigEndian.Uint64(e[26:])),
			CoordinatorEpoch: int32(binary.BigEndian.Uint32(e[34:])),
			TxnFirstOffset:   record.Offset(binary.BigEndian.Uint64(e[38:])),
		}
	}
	return producers, nil
}
