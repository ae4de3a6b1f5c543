package sim

// FaultKind describes a fault code of FaultCount.
type FaultKind struct {
	Kind string // N: network, D: disk, P: process and power, T: time; others are client actions
	Doc  string // a one-line description
}

// FaultKinds returns every kind of fault that a run can count.
func FaultKinds() []FaultKind {
	return []FaultKind{
		{"N1", "a message was delayed much longer than usual"},
		{"N2", "packets were lost: the data arrived late, or the connection was reset"},
		{"N5", "a broker was partitioned from other nodes"},
		{"N6", "a broker was partitioned in one direction only (also counted as N5)"},
		{"N8", "a connection fragmented its data, had a slow reader, or was left half-open"},
		{"D1", "a disk was slow for a while"},
		{"D2", "a power loss dropped unsynced writes"},
		{"D3", "a power loss tore a write"},
		{"D4", "a disk reported a sync that it had not performed"},
		{"D5", "a sync failed"},
		{"D6", "a disk operation failed"},
		{"D7", "a disk was full or read-only, or file descriptors ran out"},
		{"D8", "a stored block could not be read"},
		{"D9", "a stored block was corrupted (bit rot)"},
		{"D10", "a disk read or write was misdirected to another block"},
		{"D11", "disk operations completed out of order (normal for disks)"},
		{"D13", "a disk was rolled back to an older state, or replaced by an empty one"},
		{"FileRemoved", "a file of a node or the directory of a replica was removed"},
		{"P1", "a broker was killed"},
		{"P2", "a broker's machine lost power"},
		{"P3", "a broker's process was paused"},
		{"P5", "a broker was shut down cleanly"},
		{"T1", "a broker's wall clock jumped"},
		{"C2", "a client deleted a topic"},
		{"DeleteRecords", "a client deleted the oldest records of a partition"},
		{"Command", "a fault was injected into a client request"},
		{"Readdress", "a broker got another inter-broker address"},
		{"HungDisk", "a disk completed no operation for a while"},
		{"EarlyTimeouts", "a broker's monotonic clock ran fast, so its timeouts expired early"},
		{"Stretch", "a wait of a broker was held, and a change was aimed at it"},
		{"StaleName", "a broker's name led the other nodes to another one"},
		{"PeerError", "a request between nodes failed with a retriable error"},
		{"Disconnect", "a client disconnected without reading its responses"},
		{"StoreSlow", "a request to the object store was delayed"},
		{"StoreDown", "the object store failed or denied a request"},
		{"StoreLate", "a PUT or DELETE failed, but took effect then or later"},
		{"StoreCorrupt", "a GET returned too few or wrong bytes"},
		{"StoreListing", "a listing was stale, incomplete or had a short page"},
		{"Tier", "a client changed a topic's tiered storage configs"},
	}
}
