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
		{ID: IdleSinceAsked, Name: "idle-since-asked", Origin: "a connection counts as idle since its last request, and is closed when the answer to a long one has just left", Claim: "C6", Invariant: "ClosedWithoutReason", Package: "core/wire", Test: "core/wire TestAConnectionIsIdleSinceItsLastAnswer"},
		{ID: AbsentWaitedFor, Name: "absent-waited-for", Origin: "a leader waits for replicas that are not in sync any more, until they are back", Claim: "C6", Invariant: "Standstill", Package: "core/replica", Profile: "replicas"},
		{ID: SettingsOutliveTopic, Name: "settings-outlive-topic", Origin: "a topic that is made anew has the settings of the one that was called so before", Claim: "C10", Invariant: "WrongAnswer", Package: "core/metadata", Profile: "single"},
		{ID: LoadedInPart, Name: "loaded-in-part", Origin: "a coordinator serves its groups when it has read the first piece of their log, and not all", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Loss: true, Profile: "groups"},
		{ID: TurnLeavesOut, Name: "turn-leaves-out", Origin: "a request about many partitions goes on behind the one at which its turn had ended, which is confirmed and never done", Claim: "C1", Invariant: "LostWrite", Package: "core/api", Loss: true, Profile: "single"},
		{ID: ShrunkUnnoticed, Name: "shrunk-unnoticed", Origin: "a record that waited for a replica waits on when that is in sync no more, until there is another record", Claim: "C6", Invariant: "Standstill", Package: "core/replica", Profile: "replicas"},
	}
}
