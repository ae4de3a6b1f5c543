package controller

import (
	"bytes"
	"encoding/binary"

	"barnabas/core/protocol"
)

// A broker that is killed and restarted immediately may register before its previous process's
// request arrives. The incarnation ID therefore includes how often the data directory has been
// opened. IDs from older releases are random and carry no order.

// incarnationPrefix marks an incarnation ID that has a counter. The counter and random bytes
// follow.
var incarnationPrefix = []byte("Nth\x00")

// IncarnationID returns the incarnation ID of a process, given how often its data directory has
// been opened.
func IncarnationID(opened uint64, random protocol.UUID) (id protocol.UUID) {
	copy(id[:], incarnationPrefix)
	binary.BigEndian.PutUint32(id[len(incarnationPrefix):], uint32(opened))
	copy(id[8:], random[8:])
	return id
}

// isOlderIncarnation reports whether process opened the data directory before other did.
func isOlderIncarnation(process, other protocol.UUID) bool {
	return bytes.HasPrefix(process[:], incarnationPrefix) && bytes.HasPrefix(other[:], incarnationPrefix) && bytes.Compare(process[:8], other[:8]) < 0
}
