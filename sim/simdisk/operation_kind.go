package simdisk

// Kind is the type of a disk operation.
type Kind uint8

// The kinds of operations.
const (
	OpOpen Kind = iota
	OpList
	OpMakeDir
	OpRename
	OpRemove
	OpSyncDir
	OpLock
	OpSize
	OpReadAt
	OpWriteAt
	OpWriteSync
	OpTruncate
	OpSync
	OpSyncAll
)

func (k Kind) String() string {
	return [...]string{
		"open", "list", "make folder", "rename", "remove", "sync folder", "lock",
		"size", "read", "write", "direct write", "truncate", "sync", "sync all",
	}[k]
}

// Kinds is a set of operation kinds. The empty set matches all kinds.
type Kinds uint16

// Common sets of kinds.
const (
	// Syncs are the operations that guarantee durability.
	Syncs = 1<<OpSync | 1<<OpSyncDir | 1<<OpSyncAll | 1<<OpWriteSync
	// Changes are the operations that a read-only file system rejects. They include Open, because
	// files are opened for writing.
	Changes = Syncs | 1<<OpOpen | 1<<OpMakeDir | 1<<OpRename | 1<<OpRemove | 1<<OpLock | 1<<OpWriteAt | 1<<OpTruncate
	// Descriptors are the operations that need a free file descriptor.
	Descriptors = 1<<OpOpen | 1<<OpList | 1<<OpSyncDir | 1<<OpLock
)

// Of returns the set of the given kinds.
func Of(all ...Kind) (s Kinds) {
	for _, k := range all {
		s |= 1 << k
	}
	return s
}

// Has reports whether the set matches k.
func (s Kinds) Has(k Kind) bool { return s == 0 || s>>k&1 == 1 }

// subsetOf reports whether s is a nonempty subset of other.
func (s Kinds) subsetOf(other Kinds) bool { return s != 0 && s&^other == 0 }
