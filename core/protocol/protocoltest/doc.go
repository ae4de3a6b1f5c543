// Package protocoltest builds common requests for tests and simulated clients. The broker does not
// import it.
//
// A builder only fills in a request: it does not send it, make random choices or check a response.
// Fields without a parameter have Kafka's defaults unless the builder says otherwise, and the
// caller may change any field afterward. Configs are given as alternating names and values.
package protocoltest

import (
	"time"

	"barnabas/core/protocol"
)

// NameOrID identifies a topic: by name in the older versions of a request, and by ID in the newer.
type NameOrID interface{ string | protocol.UUID }

func split[T NameOrID](topic T) (name string, id protocol.UUID) {
	name, _ = any(topic).(string)
	id, _ = any(topic).(protocol.UUID)
	return name, id
}

// nullIfEmpty returns s, or null for "".
func nullIfEmpty(s string) protocol.NullString { return protocol.NullString{Value: s, Valid: s != ""} }

func millis(d time.Duration) int32 { return int32(d.Milliseconds()) }
