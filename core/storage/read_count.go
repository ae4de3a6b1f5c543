package storage

import "barnabas/core/record"

// ByteCount is the total size of a log's batches from the one that contains From up to End.
type ByteCount struct {
	From, End record.Offset
	Bytes     int
}

// CountBytes extends c over the batches that end at or before limit, without reading them. It
// returns false if the total would exceed bytesMax, if a batch is corrupt, or if the sizes are known
// only to the segment files.
func (l *Log) CountBytes(c *ByteCount, limit record.Offset, bytesMax int) bool {
	if l.corrupt.FirstIn(c.From, limit) < limit {
		return false
	}
	if c.End >= limit {
		return true
	}
	if c.End < l.tailStart() {
		return false
	}
	for i := l.tail.search(c.End); i < len(l.tail) && l.tail[i].end <= limit; i++ {
		b := &l.tail[i]
		if c.Bytes+int(b.bytes) > bytesMax {
			return false
		}
		c.End, c.Bytes = b.end, c.Bytes+int(b.bytes)
	}
	return true
}
