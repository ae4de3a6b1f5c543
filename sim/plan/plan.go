// Package plan describes a simulator run as data: topology, configs, disks and network, a list of
// timed faults, and a script of operations for each client.
//
// [Parse] reads a [Plan], [Plan.String] writes it, and sim.RunPlan runs it. To change one, start from
// [Plan.Set], [Fault] and [Client].
//
// A plan is generated from a seed, and a run is a function of the plan. Details too small to
// record, such as delays, where a write tears and backoff times, are derived from the plan's seed
// with independent keys. Removing one fault or operation therefore leaves all other random choices
// unchanged, which is what makes shrinking possible. A plan has a text form with one item per line
// (String, Parse) that round-trips exactly. docs/PLANS.md lists every line.
//
// A plan is exact for only one version of the code. If a broker does something a microsecond
// earlier, a power loss may miss the write that the plan was minimized for. The plan is then still
// worth running, but no longer proves that the bug would be found again. A written plan therefore
// sets up its state with wide margins, and names that state in a reach line. Parse accepts
// abbreviations for such plans, which String expands:
//
//	disk ordered # with the speeds of simdisk.Plain
//	repeat 6 every 2s fault 1 at 3s crash broker 1|2|3 down 1s
//	repeat 4 scenario groups-classic 1
//
// This package neither generates plans (sim.Generate) nor runs them.
package plan

import (
	"slices"
	"time"

	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
)

// Plan describes one run of one simulated cluster.
type Plan struct {
	Seed     uint64        // determines everything that is too small to be recorded
	Virtual  time.Duration // how long faults and workloads run
	Mutant   string        // the historic bug to enable in the brokers, or ""
	Expect   string        // the invariant that the run is known to violate, or ""
	Settings []Setting     // configs of every broker
	Disks    []simdisk.Profile
	Network  simnet.Faults
	Chances  []string // the enabled buggify points
	Limits   []Limit  // knobs of core that differ from their defaults
	Voters   int      // this many brokers, from ID 1, are voters; 0 means all
	Apart    bool     // voters are dedicated controllers
	Topics   []string // auto-created, with num.partitions partitions each
	Faults   []Fault  // in the order they were generated
	Clients  []Client
	// FaultSlots is the number of faults that the plan was generated with, or 0. The order of
	// simultaneous events depends on the greater of it and len(Faults), so that removing a fault
	// changes nothing before that fault's time.
	FaultSlots int
	// Compound allows the combinations of faults and workloads whose outcome the simulator accounts
	// for. Without it, the fault budget vetoes them.
	Compound bool
	// Experimental enables the faults and checks that have not joined the default profile.
	Experimental bool
	// Lean omits all phases after the faults, except the final read and the comparison of replicas.
	Lean bool
	// Rounds run in a cluster once its other clients have ended, unless the plan is Lean.
	Rounds []Round
	// Reach names the coverage probes that the run must hit. A run that misses one is inconclusive.
	Reach []string
	// Disasters are the seeds of destructive faults without a budget. Each hits its own copy of the
	// cluster at the end of the run.
	Disasters []uint64
	// Scenarios run after the plan's own cluster.
	Scenarios []Scenario
	// Load, if not nil, takes the place of Clients.
	Load *Load

	// The remaining fields name extensions, which the program that runs the plan must define
	// (sim.Extensions).
	Variant    string // the protocol variant, or ""
	Workloads  []Workload
	Invariants []string
}

// Brokers returns the number of nodes, which is the number of disks.
func (p *Plan) Brokers() int { return len(p.Disks) }

// IsVoter reports whether the node is a voter of the metadata quorum.
func (p *Plan) IsVoter(id int) bool { return p.Voters == 0 || id <= p.Voters }

// IsBroker reports whether the node has the broker role: it stores records and serves clients.
func (p *Plan) IsBroker(id int) bool { return !p.Apart || !p.IsVoter(id) }

// Setting is a broker or topic config.
type Setting struct{ Name, Value string }

// Client is one client's script.
type Client struct {
	ID             uint64 // keys its random choices
	FetchVersion   int16
	Linger         time.Duration // how long batches wait to share a request; 0 sends each alone
	Producers      []Producer
	Consumers      []Consumer
	Churns         []Churn
	Deletions      []Deletion
	Members        []Member // consumer group members
	Inquiries      []Inquiry
	TopicOwners    []TopicOwner
	TopicAdmins    []TopicAdmin
	ACLUsers       []ACLUser
	Transactors    []Transactor
	ShareConsumers []ShareConsumer // share consumers
	SASLUsers      []SASLUser
	// Administrators are admin workloads with their own topics.
	Administrators []Administrator
	// Crashes need a client that has only producers, consumers and members of consumer groups.
	Crashes []ClientCrash
}

// ClientCrash kills a client's process. In the next one, producers omit the batches that were in
// flight, members rejoin their groups, and other consumers read from the start.
type ClientCrash struct {
	At   time.Duration
	Down time.Duration // time until it restarts, which is at Plan.Virtual at the latest
}

// Producer describes a producer and the batches that it sends.
type Producer struct {
	ID         uint64 // keys its random choices within the client
	Topic      string
	Partition  int32
	Idempotent bool
	Acks       int16
	Version    int16
	Codec      string // one of Codecs, or "" for no compression
	Alternates bool   // at most one batch is in flight
	Sends      []Send
	// MaxLatency, unless 0, bounds the time from a batch's Send.At to its acknowledgment. No fault
	// excuses a later one.
	MaxLatency time.Duration
	// Key, unless empty, is the key of all records. Its hash then replaces Partition.
	Key string
}

// Send is one batch of a producer.
type Send struct {
	ID          uint64 // keys its random choices within the producer
	At          time.Duration
	Records     uint64        // the number of records
	Bytes       uint64        // maximum size of a value, excluding its identifying prefix
	ResendAfter time.Duration // resend on another connection after this long; 0 means only on failure
}

// Consumer reads a partition from its start, indefinitely.
type Consumer struct {
	ID            uint64 // keys its random choices within the client
	Topic         string
	Partition     int32
	WaitMax       time.Duration
	BytesMin      int32
	BytesMax      int32
	RewindOneIn   uint64 // at the log end, rewind after one in this many responses; 0 means never
	SeekOneIn     uint64 // at the log end, fetch a random offset after one in this many; 0 means never
	Session       bool   // use a fetch session if the version supports it
	QueryEndOneIn uint64 // track leader epochs, and query the log end after one in this many; 0 means never

	StartAt time.Duration // when it sends its first request
}

// Churn is a topic that is repeatedly created, used, deleted and recreated under the same name. It
// has one partition, unless Incarnations specifies otherwise.
type Churn struct {
	Topic        string
	Settings     []Setting       // topic configs
	Incarnations []Incarnation   // later incarnations; after the last, the cycle restarts with the original
	Idle         time.Duration   // how long each incarnation stays empty
	Deletes      []time.Duration // when it is deleted and recreated, ascending
	Producer     Producer
	Consumer     Consumer
}

// Incarnation is the partition count and configs of a recreated topic.
type Incarnation struct {
	Partitions int32
	Settings   []Setting
}

// Deletion is an admin client that deletes the oldest records of a topic.
type Deletion struct {
	Topic    string
	Requests []DeleteRequest
}

// DeleteRequest is one DeleteRecords request.
type DeleteRequest struct {
	ID uint64 // keys its random choice within the deletion
	At time.Duration
}

// Inquiry is a series of admin requests about a partition, its topic, the brokers and the cluster.
type Inquiry struct {
	ID        uint64 // keys its random choices within the client
	Topic     string
	Partition int32
	Requests  []Action
}

// Action is one timed request of an Inquiry. Other actors use it for their actions too.
type Action struct {
	ID   uint64 // keys its random choices within the actor
	At   time.Duration
	Kind string // for an Inquiry, one of InquiryRequests
}

// InquiryRequests returns the kinds of Inquiry requests. Package sim/internal/clients/workload
// defines the request and the expected response of each.
func InquiryRequests() []string {
	return []string{
		"versions", "offsets", "end-of-epoch", "acls", "configs", "alter-configs", "alter-config", "log-dirs", "create-partitions", "elect-leaders",
		"reassign", "reassignments", "quotas", "scram", "quorum", "cluster", "producers", "resources", "partitions-of-topics", "update-features",
		"streams-heartbeat", "streams-group", "share-heartbeat", "share-group", "share-offsets", "alter-share-offsets", "delete-share-offsets",
		"add-voter", "remove-voter", "transactions", "transaction", "partitions-in-nobodys", "offsets-in-nobodys", "end-of-nobodys", "commit-in-nobodys",
		"markers-without-a-place", "shake-hands", "authenticate", "alter-user", "alter-quotas", "meter", "unregister-broker",
		"alter-log-dirs", "tokens", "hold-commits",
	}
}

// Value returns the value of a broker config, or "".
func (p *Plan) Value(name string) string {
	for _, s := range p.Settings {
		if s.Name == name {
			return s.Value
		}
	}
	return ""
}

// Set sets a broker config.
func (p *Plan) Set(name, value string) {
	for i := range p.Settings {
		if p.Settings[i].Name == name {
			p.Settings[i].Value = value
			return
		}
	}
	p.Settings = append(p.Settings, Setting{name, value})
}

// Operations counts the clients' scripted operations, such as batches, consumers and deletions.
func (p *Plan) Operations() (n int) {
	for i := range p.Clients {
		c := &p.Clients[i]
		n += len(c.Consumers) + len(c.Crashes)
		for k := range c.Producers {
			n += len(c.Producers[k].Sends)
		}
		for k := range c.Churns {
			n += 1 + len(c.Churns[k].Deletes) + len(c.Churns[k].Producer.Sends)
		}
		for k := range c.Deletions {
			n += len(c.Deletions[k].Requests)
		}
		for k := range c.Members {
			n += 1 + len(c.Members[k].Faults)
		}
		for k := range c.Inquiries {
			n += len(c.Inquiries[k].Requests)
		}
		for k := range c.TopicOwners {
			n += len(c.TopicOwners[k].Steps)
		}
		for k := range c.TopicAdmins {
			n += len(c.TopicAdmins[k].Requests)
		}
		for k := range c.ACLUsers {
			n += len(c.ACLUsers[k].Actions)
		}
		for k := range c.Transactors {
			n += len(c.Transactors[k].Transactions)
		}
		for k := range c.ShareConsumers {
			n += len(c.ShareConsumers[k].Actions)
		}
		for k := range c.SASLUsers {
			n += len(c.SASLUsers[k].Actions)
		}
		for k := range c.Administrators {
			n += len(c.Administrators[k].Jobs)
		}
	}
	return n
}

// Clone returns a deep copy of the plan.
func (p *Plan) Clone() *Plan {
	c := *p
	c.Load = p.Load.clone()
	c.Rounds = slices.Clone(p.Rounds)
	c.Settings, c.Disks, c.Chances = slices.Clone(p.Settings), slices.Clone(p.Disks), slices.Clone(p.Chances)
	c.Disasters = slices.Clone(p.Disasters)
	c.Workloads, c.Invariants = slices.Clone(p.Workloads), slices.Clone(p.Invariants)
	c.Limits, c.Scenarios, c.Reach = slices.Clone(p.Limits), slices.Clone(p.Scenarios), slices.Clone(p.Reach)
	c.Topics, c.Faults, c.Clients = slices.Clone(p.Topics), slices.Clone(p.Faults), slices.Clone(p.Clients)
	for i := range c.Clients {
		k := &c.Clients[i]
		k.Inquiries = slices.Clone(k.Inquiries)
		for n := range k.Inquiries {
			k.Inquiries[n].Requests = slices.Clone(k.Inquiries[n].Requests)
		}
		k.TopicOwners, k.Transactors, k.ShareConsumers = cloneSolos(k.TopicOwners), cloneTransactors(k.Transactors), cloneWorkers(k.ShareConsumers)
		k.SASLUsers = cloneVisitors(k.SASLUsers)
		k.Administrators = cloneAdministrators(k.Administrators)
		k.ACLUsers, k.Crashes = cloneGuests(k.ACLUsers), slices.Clone(k.Crashes)
		k.TopicAdmins = slices.Clone(k.TopicAdmins)
		for n := range k.TopicAdmins {
			k.TopicAdmins[n].Requests = slices.Clone(k.TopicAdmins[n].Requests)
		}
		k.Producers, k.Consumers = slices.Clone(k.Producers), slices.Clone(k.Consumers)
		k.Churns, k.Deletions, k.Members = slices.Clone(k.Churns), slices.Clone(k.Deletions), cloneMembers(k.Members)
		for n := range k.Producers {
			k.Producers[n].Sends = slices.Clone(k.Producers[n].Sends)
		}
		for n := range k.Churns {
			churn := &k.Churns[n]
			churn.Settings, churn.Deletes = slices.Clone(churn.Settings), slices.Clone(churn.Deletes)
			churn.Producer.Sends, churn.Incarnations = slices.Clone(churn.Producer.Sends), slices.Clone(churn.Incarnations)
			for l := range churn.Incarnations {
				churn.Incarnations[l].Settings = slices.Clone(churn.Incarnations[l].Settings)
			}
		}
		for n := range k.Deletions {
			k.Deletions[n].Requests = slices.Clone(k.Deletions[n].Requests)
		}
	}
	return &c
}
