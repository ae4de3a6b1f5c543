package disk

// Restrict does nothing, because Windows has access control lists instead of modes.
func Restrict(string, ...string) error { return nil }
