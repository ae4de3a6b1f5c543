package event

// The events of core/storage.
