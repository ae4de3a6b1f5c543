package controller

import (
	"bytes"
	"encoding/binary"

	"barnabas/core/protocol"
)

// A broker that is killed and started again at once may register before the request arrives that its former process has sent. So the incarnation id
// says how often the broker's data folder was opened. Ids of older versions are random, and say nothing.

// incarnationPrefix begins every incarnation id with a number. The number and random bytes follow.
var incarnationPrefix = []byte("Nth\x00")

// IncarnationID returns the incarnation id of the process that has opened its data folder for that time.
func IncarnationID(opened uint64, random protocol.UUID) (id protocol.UUID) {
	copy(id[:], incarnationPrefix)
	binary.BigEndian.PutUint32(id[len(incarnationPrefix):], uint32(opened))
	copy(id[8:], random[8:])
	return id
}

// isOlderIncarnation says whether the process opened a data folder before the other one opened the same.
func isOlderIncarnation(process, other protocol.UUID) bool {
	return bytes.HasPrefix(process[:], incarnationPrefix) && bytes.HasPrefix(other[:], incarnationPrefix) && bytes.Compare(process[:8], other[:8]) < 0
}
