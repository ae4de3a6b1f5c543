package group

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/assert"
	"barnabas/core/protocol"
)

// This file holds conversions between the wire format and the state that all group types use.

// milliseconds returns a time as the protocol has it.
func milliseconds(d time.Duration) int32 { return int32(d / time.Millisecond) }

// sortedUnique returns the names in order, each once.
func sortedUnique(names []string) []string {
	names = slices.Clone(names)
	slices.Sort(names)
	return slices.Compact(names)
}

// encodeVersioned returns a message behind its version.
func encodeVersioned(m protocol.Message, version int16) []byte {
	b, err := protocol.AppendVersioned(nil, m, version)
	assert.That(err == nil, "a message can be encoded")
	return b
}

// errorCodeAndMessage returns the protocol's code in err, and the text that says more.
func errorCodeAndMessage(err error) (protocol.Error, protocol.NullString) {
	code := protocol.ErrUnknownServerError
	errors.As(err, &code)
	return code, protocol.String(err.Error())
}

// cloneBytes returns a copy. Of nil it is nil.
func cloneBytes(p []byte) []byte {
	if p == nil {
		return nil
	}
	return append([]byte{}, p...)
}
