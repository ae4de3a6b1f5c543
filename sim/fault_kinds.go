package sim

// FaultKind describes a fault code of FaultCount.
type FaultKind struct {
	Kind string // N: network, D: disk, P: process and power, T: time; others are client actions
	Doc  string // a one-line description
}

// FaultKinds returns every kind of fault that a run can count.
func FaultKinds() []FaultKind {
	return []FaultKind{
		{"N1", "a message took much longer than others"},
		{"N2", "bytes were lost on the network: they came late, or the connection was reset"},
		{"N5", "a broker was cut off from others for a while"},
		{"N6", "a broker was cut off in one direction only (counted as N5 too)"},
		{"N8", "a connection sent odd pieces, had a slow reader, or ended without telling the other side"},
		{"D1", "a disk was slow for a while"},
		{"D2", "a power loss took writes that were not synced"},
		{"D3", "a power loss left a write half done"},
		{"D4", "a disk reported a sync that it had not done"},
		{"D5", "a sync failed"},
		{"D6", "a disk operation failed"},
		{"D7", "a disk was full or read-only, or no more files could be opened"},
		{"D8", "a stored block could not be read"},
		{"D9", "a stored block changed by itself"},
		{"D10", "a disk read or wrote the wrong block"},
		{"D11", "disk operations ended in another order than they began (normal for disks)"},
		{"D13", "a disk went back to an older state, or an empty one took its place"},
		{"P1", "a broker was killed"},
		{"P2", "a broker's machine lost its power"},
		{"P3", "a broker's process stood still for a while"},
		{"P5", "a broker was stopped as an operator does it"},
		{"T1", "a broker's wall clock jumped"},
		{"C2", "a client deleted a topic"},
		{"DeleteRecords", "a client deleted the oldest records of a partition"},
		{"Command", "a client's request failed on command"},
	}
}
