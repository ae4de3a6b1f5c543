package assert

// This file keeps former exported names compiling.

// Deprecated: Use For.
func (a *Audit) Of(part string) *Audit { return a.For(part) }

// Deprecated: Use Failf.
func (a *Audit) Wrong(format string, args ...any) { a.Failf(format, args...) }
