package swarm

// Profile is a named bias for generating plans.
type Profile struct {
	Name string
	Doc  string

	brokers               int // 0 lets the seed choose
	noFaults              bool
	reliableDisks         bool // disks never fail, and lose only unsynced data in a power loss
	flakyDisks            bool // frequent disk errors that preserve synced data, crashes and power loss
	smallJournal          bool // the journal is sometimes full
	fast                  bool // a small fixed workload, configured for simulation speed
	reference             bool // the load of rule O6
	frequentPartitions    bool // network partitions are frequent
	groups                bool // every seed has a consumer group
	recoverableCorruption bool // frequent corruption, only of recoverable data
	damagedReplicas       bool // every seed with faults damages the files of replicas, and often
	topicModel            bool // every seed has a topic model client, which alters topic configs
	multiBroker           bool // several brokers; the seed chooses how many
	strictMinISR          bool // writes require all replicas to be in sync
	coordinatorFailovers  bool // the group coordinator changes about every other second
	compaction            bool // compaction runs almost constantly, and crashes interrupt it
	transactions          bool // every seed has transactional producers
	acls                  bool // every seed has ACLs and users that they apply to
	requestFaults         bool // every seed injects request faults
	shareGroups           bool // every seed has a share group
	saslUsers             bool // every seed creates and deletes SASL users
	tiered                bool // every seed has tiered topics
	compound              bool // every seed has a compound plan
	operator              bool // every seed has an operator
	experimental          bool // seeds also choose from the faults that have not joined the default
	frozen                bool // generateFrozen generates the plans
	scenariosOnly         bool // a seed runs only scenarios

	scenarioArea string // the package in sim/internal/scenarios whose scenarios a seed also runs
}

// Profiles returns all simulator profiles. A profile selects the workload and the faults of a run.
func Profiles() []Profile {
	return []Profile{
		{Name: "swarm", Doc: "the seed chooses everything; one seed in ten has no faults"},
		{
			Name: "no-faults", noFaults: true,
			Doc: "random topology, configs and workload, without faults",
		},
		{
			Name: "healthy-disks", reliableDisks: true,
			Doc: "swarm without disk faults, except that power loss drops unsynced data",
		},
		{
			Name: "disk-faults", scenarioArea: "records", flakyDisks: true,
			Doc: "swarm with frequent disk errors of every kind that preserve synced data",
		},
		{
			Name: "network-partitions", brokers: 3, frequentPartitions: true,
			Doc: "swarm with three brokers and frequent network partitions",
		},
		{Name: "single", scenarioArea: "records", Doc: "swarm with one broker that is its own controller", brokers: 1},
		{Name: "replicas", scenarioArea: "replicas", Doc: "swarm with three brokers that replicate every partition", brokers: 3},
		{
			Name: "full-journal", brokers: 1, smallJournal: true,
			Doc: "swarm with one broker whose small journal is sometimes full",
		},
		{Name: "groups", scenarioArea: "groups", Doc: "swarm with a consumer group in every seed", groups: true},
		{
			Name: "topic-configs", brokers: 1, reliableDisks: true, topicModel: true,
			Doc: "one broker with healthy disks; a model checks topic config changes",
		},
		{Name: "cluster", scenarioArea: "replicas", Doc: "swarm with several nodes, some of them only brokers or controllers", multiBroker: true},
		{
			Name: "coordinator-failover", scenarioArea: "groups", brokers: 3, groups: true, coordinatorFailovers: true,
			Doc: "groups with three brokers and frequent coordinator changes",
		},
		{Name: "compaction", Doc: "one broker with healthy disks that compacts constantly and crashes often", brokers: 1, reliableDisks: true, compaction: true},
		{Name: "compaction-failover", Doc: "three brokers that compact constantly while leaders change", brokers: 3, reliableDisks: true, compaction: true},
		{
			Name: "strict-isr", scenarioArea: "groups", brokers: 3, groups: true, strictMinISR: true,
			Doc: "groups with three brokers and min.insync.replicas=3",
		},
		{
			Name: "repairable-corruption", brokers: 1, reliableDisks: true, recoverableCorruption: true,
			Doc: "one broker with frequent corruption of redundant or rebuildable data",
		},
		{
			Name: "corruption", brokers: 3, damagedReplicas: true,
			Doc: "swarm with three brokers whose files are often corrupted, truncated or removed",
		},
		{Name: "transactions", scenarioArea: "transactions", Doc: "cluster with transactional producers and consume-transform-produce loops", multiBroker: true, transactions: true},
		{
			Name: "share-groups", scenarioArea: "queues", multiBroker: true, shareGroups: true,
			Doc: "cluster with a share group in every seed",
		},
		{
			Name: "acls", scenarioArea: "access", acls: true,
			Doc: "swarm with changing ACLs in every seed",
		},
		{
			Name: "request-faults", requestFaults: true,
			Doc: "swarm with faults injected into client requests in every seed",
		},
		{
			Name: "sasl", scenarioArea: "access", saslUsers: true,
			Doc: "swarm with SASL authentication, and users that are created and deleted",
		},
		{Name: "tiered", scenarioArea: "tiered", Doc: "swarm with tiered topics in every seed, and an object store that fails", tiered: true},
		{
			Name: "compound-faults", compound: true,
			Doc: "swarm with overlapping failures, lossy unclean elections and mixed releases",
		},
		{Name: "operator", Doc: "cluster with an operator who runs procedures and makes mistakes", multiBroker: true, operator: true},
		{Name: "experimental", Doc: "swarm with faults and checks that still have open findings or false alarms", experimental: true},
		{Name: "frozen", Doc: "small plans that never change: crashes, power losses, stops and partitions", frozen: true},
		{Name: "scenarios", Doc: "only the scenarios: small clusters whose responses are checked by models", scenariosOnly: true},
		{Name: "speed", Doc: "simulator benchmark: a small fixed workload without faults", brokers: 1, noFaults: true, fast: true},
		{
			Name: "reference", Doc: "simulator benchmark: 5 brokers, 16 clients, 40 batches and 1 fault per second",
			brokers: 5, fast: true, reference: true,
		},
	}
}

func findProfile(name string) Profile {
	for _, p := range Profiles() {
		if name == p.Name {
			return p
		}
	}
	return Profile{Name: name}
}
