package core

// This file keeps former exported names compiling.

// Deprecated: Use EncodeErrors.
func (b *Broker) Unwritten() (n int64) { return b.EncodeErrors() }

// Deprecated: Use ProduceErrorCount.
type Refused = ProduceErrorCount
