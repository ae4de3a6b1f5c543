package swarm

// Profile is a named way to draw worlds.
type Profile struct {
	Name string
	Doc  string

	brokers               int  // 0: the seed decides
	noFaults              bool // no fault
	reliableDisks         bool // disks neither fail nor lose anything, but for what a power loss takes
	flakyDisks            bool // disks err in every way, often, and keep what they say they have; processes and power go
	smallJournal          bool // a journal so small that it is full at times
	fast                  bool // a fixed small workload and the fastest world
	reference             bool // the load of rule O6
	frequentPartitions    bool // networks split often
	groups                bool // every seed has a consumer group
	recoverableCorruption bool // the disk is damaged often, where that takes nothing
	topicModel            bool // every seed has a topic with one client, which alters its settings
	multiBroker           bool // there are several brokers, as many as the seed says
	strictMinISR          bool // every replica has to be in sync for a write
	coordinatorFailovers  bool // another broker coordinates the groups every other second
	compaction            bool // compaction is nearly always at work, and crashes interrupt it
	transactions          bool // every seed has clients that write in transactions
	acls                  bool // every seed has ACLs, and users that they are about
	requestFaults         bool // requests of clients fail on command
	shareGroups           bool // every seed has a share group
	saslUsers             bool // every seed has users who come and go
	scenariosOnly         bool // a seed has scenarios, and nothing else
}

// Profiles returns the ways to draw worlds.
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
