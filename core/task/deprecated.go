package task

// This file keeps former exported names compiling.

// Deprecated: Use Owner.
type Home = Owner
