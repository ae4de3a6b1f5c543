package group

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/protocol"
)

// This file holds conversions between the wire format and the state that all group types use.

// milliseconds converts a duration to the protocol's milliseconds.
func milliseconds(d time.Duration) int32 { return int32(d / time.Millisecond) }

// sortedUnique returns the names sorted and without duplicates.
func sortedUnique(names []string) []string {
	names = slices.Clone(names)
	slices.Sort(names)
	return slices.Compact(names)
}

// encodeVersioned encodes a message, prefixed with its version.
func encodeVersioned(m protocol.Message, version int16) []byte {
	b, err := protocol.AppendVersioned(nil, m, version)
	assert.That(err == nil, "encoding a message must not fail")
	return b
}

// errorCodeAndMessage splits err into a protocol error code and an error message.
func errorCodeAndMessage(err error) (protocol.Error, protocol.NullString) {
	code := protocol.ErrUnknownServerError
	errors.As(err, &code)
	return code, protocol.String(err.Error())
}

// cloneBytes returns a copy of p, or nil if p is nil.
func cloneBytes(p []byte) []byte {
	if p == nil {
		return nil
	}
	return append([]byte{}, p...)
}
