package security

import (
	"crypto/sha256"
	"encoding/binary"
)

// Digest returns the first 64 bits of the SHA-256 of a name. Finding a second name with a given
// digest is not practical.
func Digest(name string) uint64 {
	sum := sha256.Sum256([]byte(name))
	return binary.BigEndian.Uint64(sum[:])
}
