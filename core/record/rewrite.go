package record

import "encoding/binary"

// logAppendTime is the attribute of a batch whose max timestamp the broker set.
const logAppendTime Attributes = 8

// Stamp sets a batch's timestamp type and max timestamp, and updates its CRC. Only Stamp and Repack
// modify the checksummed part of a batch in place.
func Stamp(batch []byte, h *Header, byBroker bool, maxTimestamp int64) {
	attributes := h.Attributes &^ logAppendTime
	if byBroker {
		attributes |= logAppendTime
	}
	if attributes == h.Attributes && maxTimestamp == h.MaxTimestamp {
		return
	}
	h.Attributes, h.MaxTimestamp = attributes, maxTimestamp
	binary.BigEndian.PutUint16(batch[21:], uint16(attributes))
	binary.BigEndian.PutUint64(batch[35:], uint64(maxTimestamp))
	updateCRC(batch[:h.Length], h)
}

// Repack updates the header of a batch whose records have been recompressed with another codec.
// batch is the header h followed by the recompressed records.
func Repack(batch []byte, h *Header, codec int) {
	h.Attributes = h.Attributes&^7 | Attributes(codec)
	h.Length = len(batch)
	binary.BigEndian.PutUint32(batch[8:], uint32(len(batch)-logOverhead))
	binary.BigEndian.PutUint16(batch[21:], uint16(h.Attributes))
	updateCRC(batch, h)
}

func updateCRC(batch []byte, h *Header) {
	h.CRC = Checksum(batch[21:])
	binary.BigEndian.PutUint32(batch[17:], h.CRC)
}

// HasDeleteHorizon reports whether the base timestamp is a delete horizon, which only the cleaner
// sets.
func (a Attributes) HasDeleteHorizon() bool { return a&64 != 0 }
