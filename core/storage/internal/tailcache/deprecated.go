// Package tailcache has the two types that deprecated declarations of package journal name. Release
// 0.6 exported those declarations for a cache that no longer exists.
package tailcache

// Cache is the type of journal.Options.Tail.
type Cache struct{}

// Contents is the result of journal.Journal.Contents.
type Contents struct{}
