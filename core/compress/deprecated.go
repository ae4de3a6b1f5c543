package compress

// This file keeps former exported names compiling.

// Deprecated: Use Decompress.
func Opened(codec int, records []byte) ([]byte, error) { return Decompress(codec, records) }
