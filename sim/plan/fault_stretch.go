package plan

// The changes that a Stretch aims at the wait that it holds.
const (
	StretchStop       = "stop"       // the broker shuts down cleanly
	StretchLead       = "lead"       // the partition gets another leader
	StretchReassign   = "reassign"   // the partition is reassigned away from the broker, and back
	StretchIsolate    = "isolate"    // the broker is partitioned from the other nodes
	StretchDisconnect = "disconnect" // all connections of the broker are reset
	StretchRelease    = "release"    // clients send the deletions and other changes that they have held back
	StretchNothing    = "nothing"    // only the faults that wait for call-site-delay follow
)

// StretchChanges returns all variants of Stretch.
func StretchChanges() []string {
	return []string{StretchStop, StretchLead, StretchReassign, StretchIsolate, StretchDisconnect, StretchRelease, StretchNothing}
}
