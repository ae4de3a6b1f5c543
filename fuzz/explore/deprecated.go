package explore

// This file keeps former exported names compiling.

// Deprecated: Use Fingerprint.
type Print = Fingerprint

// Deprecated: Use FingerprintOf.
func PrintOf[T any](v *T) *Fingerprint { return FingerprintOf[T](v) }
