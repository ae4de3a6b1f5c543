package mutant

// This file keeps former exported names compiling.

// Deprecated: Use All.
func Museum() []Entry { return All() }
