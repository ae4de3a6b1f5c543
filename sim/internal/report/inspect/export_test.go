package inspect

// MaxEntries lets a test cross the limit of a recording.
var MaxEntries = &maxEntries
