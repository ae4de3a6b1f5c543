package mutant

// Mutants of the connections between nodes.
const (
	WrongNodeKept ID = iota + 4500
)

func peerMutants() []Entry {
	return []Entry{
		{
			ID: WrongNodeKept, Name: "wrong-node-kept",
			Origin: "a node keeps a connection that has reached another node through a stale name",
			Claim:  "C6", Invariant: "Liveness", Package: "core/wire", Profile: "cluster",
		},
	}
}
