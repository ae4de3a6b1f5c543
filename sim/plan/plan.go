// Package plan holds what a run of the simulator is made of, as data: topology, settings, disks and network, a list of
// timed faults, and a script of operations for every client.
//
// A seed draws a plan, and a run is a function of the plan. What is too small to write down (delays, where a write tears,
// how long a back-off takes) is drawn by the plan's seed under keys of its own, so that taking one fault or operation out
// leaves the draws of all others as they were: that is what lets a failing plan shrink. A plan is kept as text (Append,
// Parse), one line a thing, and reads back to exactly itself.
//
// A plan is exact for one version of the code. When a broker does something a microsecond earlier, a power loss may miss the write that
// the plan was shrunk onto. It is still worth running, but no proof any more that the bug would be found again.
//
// What it does not do: it knows neither how plans are generated (package swarm) nor how they are run (package sim).
package plan

import (
	"slices"
	"time"

	"barnabas/sim/simdisk"
	"barnabas/sim/simnet"
)

// Plan is one run of one simulated cluster.
type Plan struct {
	Seed     uint64        // of everything that is too small to be written down
	Virtual  time.Duration // how long faults and work go on
	Mutant   string        // the historic bug that the brokers carry; "": none
	Expect   string        // the invariant that the run is known to violate; "": none
	Settings []Setting     // of every broker
	Disks    []simdisk.Profile
	Network  simnet.Faults
	Chances  []string // the sites in core that take their rare path now and then
	Limits   []Limit  // the constants of core that are smaller than usual
	Voters   int      // the first so many brokers elect the controller; 0: all do
	Apart    bool     // who votes keeps no records
	Topics   []string // of num.partitions each; brokers make them when they are asked for
	Faults   []Fault  // in the order they were drawn
	Clients  []Client
	// Scenarios are played after all of that.
	Scenarios []Scenario
}

// Brokers returns how many brokers there are: each has a disk.
func (p *Plan) Brokers() int { return len(p.Disks) }

// Votes says whether the broker of that id takes part in electing the controller.
func (p *Plan) Votes(id int) bool { return p.Voters == 0 || id <= p.Voters }

// Keeps says whether the broker of that id keeps records, and serves clients.
func (p *Plan) Keeps(id int) bool { return !p.Apart || !p.Votes(id) }

// Setting is a broker's or a topic's setting by its name.
type Setting struct{ Name, Value string }

// Client is one client's script.
type Client struct {
	ID           uint64 // of its draws
	FetchVersion int16
	Linger       time.Duration // its batches wait that long for others to go in one request; 0: each goes alone
	Producers    []Producer
	Consumers    []Consumer
	Churns       []Churn
	Deletions    []Deletion
	Members      []Member // of consumer groups
	Inquiries    []Inquiry
	Solos        []Solo
	Rivals       []Rival
	Guests       []Guest
	Transactors  []Transactor
	Workers      []Worker // of the share group
	Visitors     []Visitor
	// Administrators are those with topics of their own.
	Administrators []Administrator
}

// Producer is what one producer sends, and how.
type Producer struct {
	ID         uint64 // of its draws, within the client
	Topic      string
	Partition  int32
	Idempotent bool
	Acks       int16
	Version    int16
	Codec      string // that its batches are compressed with, one of Codecs; "": none
	Alternates bool   // it sends a batch only when the one before was acknowledged
	Sends      []Send
}

// Send is one batch to be sent.
type Send struct {
	ID      uint64 // of its draws, within the producer
	At      time.Duration
	Records uint64        // how many
	Bytes   uint64        // that each value has at most, beyond what names it
	Again   time.Duration // it is sent again on another connection if it has no answer after this long; 0: only when it failed
}

// Consumer reads a topic from its start, for ever.
type Consumer struct {
	ID        uint64 // of its draws, within the client
	Topic     string
	Partition int32
	WaitMax   time.Duration
	BytesMin  int32
	BytesMax  int32
	Rereads   uint64 // once at the end it begins somewhere before, in one of so many answers; 0: never
	Wanders   uint64 // once at the end it fetches from any offset before, in one of so many answers; 0: never
	Session   bool   // its fetches belong to a session, where their version has any
	Ends      uint64 // it asks where the log ends after one of so many answers, and minds leader epochs; 0: never
}

// Churn is a topic that an administrator makes, has used, deletes, and makes again under its name. It has one partition, but for the lives that
// say something else.
type Churn struct {
	Topic    string
	Settings []Setting       // of the topic
	Lives    []Life          // how it comes back: the topic goes through these, and then is again as it was at first
	Idle     time.Duration   // how long it is empty each time, before it is used
	Deletes  []time.Duration // when it is deleted, and made again; in ascending order
	Producer Producer
	Consumer Consumer
}

// Life is how a topic is when it is made again.
type Life struct {
	Partitions int32
	Settings   []Setting
}

// Deletion is an administrator who deletes the oldest records of a topic.
type Deletion struct {
	Topic string
	Turns []Turn
}

// Turn is one request to delete records.
type Turn struct {
	ID uint64 // of its draw, within the deletion
	At time.Duration
}

// Inquiry is what tools and administrators ask about a partition, its topic, the brokers and the cluster.
type Inquiry struct {
	ID        uint64 // of its draws, within the client
	Topic     string
	Partition int32
	Asks      []Ask
}

// Ask is one such request.
type Ask struct {
	ID   uint64 // of its draws, within the inquiry
	At   time.Duration
	What string // one of Questions
}

// Questions returns what may be asked. Package sim/internal/workload/admin says which request each is, and what the right answer is.
func Questions() []string {
	return []string{
		"versions", "offsets", "end-of-epoch", "acls", "configs", "alter-configs", "alter-config", "log-dirs", "create-partitions", "elect-leaders",
		"reassign", "reassignments", "quotas", "scram", "quorum", "cluster", "producers", "resources", "partitions-of-topics", "update-features",
		"streams-heartbeat", "streams-group", "share-heartbeat", "share-group", "share-offsets", "alter-share-offsets", "delete-share-offsets",
		"add-voter", "remove-voter", "transactions", "transaction", "partitions-in-nobodys", "offsets-in-nobodys", "end-of-nobodys", "commit-in-nobodys",
		"markers-without-a-place", "shake-hands", "authenticate", "alter-user", "alter-quotas", "meter", "unregister-broker",
	}
}

// Value returns the value of a setting, or "".
func (p *Plan) Value(name string) string {
	for _, s := range p.Settings {
		if s.Name == name {
			return s.Value
		}
	}
	return ""
}

// Set gives a setting a value.
func (p *Plan) Set(name, value string) {
	for i := range p.Settings {
		if p.Settings[i].Name == name {
			p.Settings[i].Value = value
			return
		}
	}
	p.Settings = append(p.Settings, Setting{name, value})
}

// Operations counts what clients are to do: batches, consumers, lives of topics, deletions.
func (p *Plan) Operations() (n int) {
	for i := range p.Clients {
		c := &p.Clients[i]
		n += len(c.Consumers)
		for k := range c.Producers {
			n += len(c.Producers[k].Sends)
		}
		for k := range c.Churns {
			n += 1 + len(c.Churns[k].Deletes) + len(c.Churns[k].Producer.Sends)
		}
		for k := range c.Deletions {
			n += len(c.Deletions[k].Turns)
		}
		for k := range c.Members {
			n += 1 + len(c.Members[k].Deeds)
		}
		for k := range c.Inquiries {
			n += len(c.Inquiries[k].Asks)
		}
		for k := range c.Solos {
			n += len(c.Solos[k].Steps)
		}
		for k := range c.Rivals {
			n += len(c.Rivals[k].Acts)
		}
		for k := range c.Guests {
			n += len(c.Guests[k].Deeds)
		}
		for k := range c.Transactors {
			n += len(c.Transactors[k].Deals)
		}
		for k := range c.Workers {
			n += len(c.Workers[k].Shifts)
		}
		for k := range c.Visitors {
			n += len(c.Visitors[k].Visits)
		}
		for k := range c.Administrators {
			n += len(c.Administrators[k].Jobs)
		}
	}
	return n
}

// Clone returns a copy that shares nothing with the plan.
func (p *Plan) Clone() *Plan {
	c := *p
	c.Settings, c.Disks, c.Chances = slices.Clone(p.Settings), slices.Clone(p.Disks), slices.Clone(p.Chances)
	c.Limits, c.Scenarios = slices.Clone(p.Limits), slices.Clone(p.Scenarios)
	c.Topics, c.Faults, c.Clients = slices.Clone(p.Topics), slices.Clone(p.Faults), slices.Clone(p.Clients)
	for i := range c.Clients {
		k := &c.Clients[i]
		k.Inquiries = slices.Clone(k.Inquiries)
		for n := range k.Inquiries {
			k.Inquiries[n].Asks = slices.Clone(k.Inquiries[n].Asks)
		}
		k.Solos, k.Transactors, k.Workers = cloneSolos(k.Solos), cloneTransactors(k.Transactors), cloneWorkers(k.Workers)
		k.Visitors = cloneVisitors(k.Visitors)
		k.Administrators = cloneAdministrators(k.Administrators)
		k.Guests = cloneGuests(k.Guests)
		k.Rivals = slices.Clone(k.Rivals)
		for n := range k.Rivals {
			k.Rivals[n].Acts = slices.Clone(k.Rivals[n].Acts)
		}
		k.Producers, k.Consumers = slices.Clone(k.Producers), slices.Clone(k.Consumers)
		k.Churns, k.Deletions, k.Members = slices.Clone(k.Churns), slices.Clone(k.Deletions), cloneMembers(k.Members)
		for n := range k.Producers {
			k.Producers[n].Sends = slices.Clone(k.Producers[n].Sends)
		}
		for n := range k.Churns {
			churn := &k.Churns[n]
			churn.Settings, churn.Deletes = slices.Clone(churn.Settings), slices.Clone(churn.Deletes)
			churn.Producer.Sends, churn.Lives = slices.Clone(churn.Producer.Sends), slices.Clone(churn.Lives)
			for l := range churn.Lives {
				churn.Lives[l].Settings = slices.Clone(churn.Lives[l].Settings)
			}
		}
		for n := range k.Deletions {
			k.Deletions[n].Turns = slices.Clone(k.Deletions[n].Turns)
		}
	}
	return &c
}
