package mutant

// Mutants that cause stalls, affect concurrent topic changes, or need limits that small simulations
// rarely reach.
const (
	IdleSinceAsked ID = iota + 350
	AbsentWaitedFor
	SettingsOutliveTopic
	LoadedInPart
	TurnLeavesOut
	ShrunkUnnoticed
)

func stallMutants() []Entry {
	return []Entry{
		{ID: IdleSinceAsked, Name: "idle-since-asked", Origin: "idle time is measured from the last request, so a connection is closed right after the response to a slow one", Claim: "C6", Invariant: "ClosedWithoutReason", Package: "core/wire", Test: "core/wire TestAConnectionIsIdleSinceItsLastResponse"},
		{ID: AbsentWaitedFor, Name: "absent-waited-for", Origin: "a leader keeps waiting for replicas that have left the ISR", Claim: "C6", Invariant: "Standstill", Package: "core/replica", Profile: "replicas"},
		{ID: SettingsOutliveTopic, Name: "settings-outlive-topic", Origin: "a recreated topic inherits the configs of its predecessor", Claim: "C10", Invariant: "WrongAnswer", Package: "core/metadata", Profile: "single"},
		{ID: LoadedInPart, Name: "loaded-in-part", Origin: "a coordinator serves its groups after loading only the first part of its log", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Loss: true, Profile: "groups"},
		{ID: TurnLeavesOut, Name: "turn-leaves-out", Origin: "a request with many partitions resumes one partition too late after yielding, and the skipped one is acknowledged but never written", Claim: "C1", Invariant: "LostWrite", Package: "core/api", Loss: true, Profile: "single"},
		{ID: ShrunkUnnoticed, Name: "shrunk-unnoticed", Origin: "an ISR shrink does not release the records that waited for the removed replica until the next append", Claim: "C6", Invariant: "Standstill", Package: "core/replica", Profile: "replicas"},
	}
}
