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
	scenariosOnly         bool // a seed runs only scenarios
}

// Profiles returns all profiles.
func Profiles() []Profile {
	return []Profile{
		{Name: "swarm", Doc: "everything drawn by the seed; one seed in ten has no fault"},
		{Name: "calm", Doc: "topology, settings and work drawn by the seed, no fault", noFaults: true},
		{Name: "sound", Doc: "swarm with disks that neither fail nor lose anything, but for what a power loss takes", reliableDisks: true},
		{Name: "ailing", Doc: "swarm whose disks err often and in every way, and keep what they say they have", flakyDisks: true},
		{Name: "split", Doc: "swarm with three brokers, whose network splits often", brokers: 3, frequentPartitions: true},
		{Name: "single", Doc: "swarm with one broker and its own metadata quorum", brokers: 1},
		{Name: "replicas", Doc: "swarm with three brokers, which all have every partition", brokers: 3},
		{Name: "full", Doc: "swarm with one broker, whose journal is so small that it is full at times", brokers: 1, smallJournal: true},
		{Name: "groups", Doc: "swarm in which every seed has a consumer group", groups: true},
		{Name: "settings", Doc: "sound with one broker, and a topic whose only client alters its settings and knows each right answer", brokers: 1, reliableDisks: true, topicModel: true},
		{Name: "cluster", Doc: "swarm with several brokers, of which some may only vote, or only keep records", multiBroker: true},
		{Name: "reigns", Doc: "groups with three brokers, which take turns in coordinating them", brokers: 3, groups: true, coordinatorFailovers: true},
		{Name: "compaction", Doc: "sound with one broker, which is compacting nearly always, and crashes again and again", brokers: 1, reliableDisks: true, compaction: true},
		{Name: "strict", Doc: "groups with three brokers, which refuse writes while one of them is away", brokers: 3, groups: true, strictMinISR: true},
		{Name: "mendable", Doc: "sound with one broker, whose disk is damaged often, but only what stands twice or can be made anew", brokers: 1, reliableDisks: true, recoverableCorruption: true},
		{Name: "transactions", Doc: "cluster in which every seed has clients that write in transactions, and chains that read, work and write", multiBroker: true, transactions: true},
		{Name: "queues", Doc: "cluster in which every seed has a share group, whose members divide a queue", multiBroker: true, shareGroups: true},
		{Name: "rights", Doc: "swarm in which every seed has ACLs, an administrator who changes them, and users that they are about", acls: true},
		{Name: "commands", Doc: "swarm in which requests of clients fail in every world, in ways that Kafka's clients meet", requestFaults: true},
		{Name: "users", Doc: "swarm in which every world has users who are made and removed, and brokers that ask who clients are", saslUsers: true},
		{Name: "scenarios", Doc: "only the scenarios of swarm: small clusters, whose answers are compared with models", scenariosOnly: true},
		{Name: "speed", Doc: "no fault, a fixed small workload and the fastest world: for measuring the simulator", brokers: 1, noFaults: true, fast: true},
		{
			Name: "reference", Doc: "5 brokers, 16 clients, 40 acks=all batches and 1 fault a virtual second: for measuring the simulator",
			brokers: 5, fast: true, reference: true,
		},
	}
}

func findProfile(name string) Profile {
	for _, p := range Profiles() {
		if p.Name == name {
			return p
		}
	}
	return Profile{Name: name}
}
