package simdisk

import (
	"slices"
	"strings"
)

// dirEntries holds the entries of a directory, sorted by name. It is a slice because directories
// are small and copied often.
type dirEntries struct{ entries []dirEntry }

type dirEntry struct {
	name  string
	inode *inode
}

func (n *dirEntries) find(name string) (int, bool) {
	return slices.BinarySearchFunc(n.entries, name, func(e dirEntry, name string) int { return strings.Compare(e.name, name) })
}

// Len returns the number of entries.
func (n *dirEntries) Len() int { return len(n.entries) }

// At returns the inode with the given name, or nil.
func (n *dirEntries) At(name string) *inode {
	if at, ok := n.find(name); ok {
		return n.entries[at].inode
	}
	return nil
}

// Set adds or replaces an entry.
func (n *dirEntries) Set(name string, f *inode) {
	at, ok := n.find(name)
	if !ok {
		n.entries = slices.Insert(n.entries, at, dirEntry{name: name})
	}
	n.entries[at].inode = f
}

// Delete removes an entry if it exists.
func (n *dirEntries) Delete(name string) {
	if at, ok := n.find(name); ok {
		n.entries = slices.Delete(n.entries, at, at+1)
	}
}

// All iterates over the entries in name order. They must not be modified during the iteration.
func (n *dirEntries) All(yield func(string, *inode) bool) {
	for _, e := range n.entries {
		if !yield(e.name, e.inode) {
			return
		}
	}
}
