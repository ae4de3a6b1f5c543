package plan

// Workload names a workload that a program defines (sim.Extensions). It runs as one more client.
type Workload struct {
	Name string
	Seed uint64 // determines its random choices; below 1<<32
}
