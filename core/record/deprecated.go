package record

// This file keeps former exported names compiling.

// Deprecated: Use DecompressedBytes.
func (in *Inspector) OpenedBytes() int64 { return in.DecompressedBytes() }

// Deprecated: Use Summary.
type Look = Summary

// Deprecated: Use Decompressor.
type Opener = Decompressor
