package main

import (
	"fmt"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The three workloads with group members. They select the range assignor, because the result of the
// uniform assignor is not specified.
func init() {
	for name, generate := range map[string]func(*rand.Rand) memberStep{
		"classic":  func(r *rand.Rand) memberStep { return classicStep(r, "a", "b", "s", "t") },
		"consumer": func(r *rand.Rand) memberStep { return consumerStep(r, "x", "y", "u") },
		// The classic members are static, because the range assignor orders dynamic members by
		// their ids, which the broker chooses at random.
		"migration": func(r *rand.Rand) memberStep {
			if r.IntN(2) == 0 {
				return classicStep(r, "s", "t")
			}
			return consumerStep(r, "x", "u")
		},
	} {
		register(name, workload[*members]{
			setup: func(s *session) *members { return newMembers(s, name == "classic") },
			generate: func(r *rand.Rand) (steps []memberStep) {
				for range 30 {
					steps = append(steps, generate(r))
				}
				return steps
			},
			observe: func(c *members) string { return c.settleJoins() + c.observeGroup() },
		})
	}
}

type memberStep = step[*members]

func newMemberStep(run func(*members) string, format string, args ...any) memberStep {
	return memberStep{fmt.Sprintf(format, args...), run}
}

// Timeouts that a step waits for, and timeouts that never expire during a sequence.
const (
	shortGroupTimeoutMillis = 300
	longGroupTimeoutMillis  = 600000
)

// members is the state of all clients of one group.
type members struct {
	*groupClient
	// exactEpochs is set if generations are compared by value. Member epochs are opaque to clients,
	// so results only say whether an epoch changed.
	exactEpochs bool
	clients     map[string]*groupMember // by name
	joins       map[string]*classicJoin // the latest JoinGroup request of each member id
	leader      string
	// leaderIsArbitrary is set after the broker chose the leader among several members.
	leaderIsArbitrary bool
	userData          int // changed to force a rebalance
}

func newMembers(s *session, exactEpochs bool) *members {
	return &members{
		groupClient: newGroupClient(s), exactEpochs: exactEpochs,
		clients: map[string]*groupMember{}, joins: map[string]*classicJoin{},
	}
}

// A groupMember is one client. Those named s, t and u are static members.
type groupMember struct {
	name                 string
	instanceID           *string
	id, previousID       string
	epoch, previousEpoch int32
	assigned             map[string][]int32 // the latest assignment that the client received
	owned                map[string][]int32 // the assignment that it last reported
	hasReportedAssigned  bool
	topics               []string
	incarnations         int
}

func (c *members) client(name string) *groupMember {
	if c.clients[name] == nil {
		m := &groupMember{name: name, id: "unknown", previousID: "unknown", epoch: 1, previousEpoch: 1}
		if name == "s" || name == "t" || name == "u" {
			m.instanceID = &name
		}
		c.clients[name] = m
	}
	return c.clients[name]
}

func (m *groupMember) setID(id string) {
	if id != m.id {
		m.id, m.previousID = id, m.id
	}
}

// setEpoch stores the member epoch of a response and returns the form in which it is compared.
func (c *members) setEpoch(m *groupMember, epoch int32, joined bool) string {
	changed := epoch != m.epoch
	if joined {
		m.previousEpoch = epoch
	} else if changed {
		m.previousEpoch = m.epoch
	}
	m.epoch = epoch
	switch {
	case c.exactEpochs || epoch <= 0:
		return fmt.Sprint(epoch)
	case joined:
		return "first"
	case changed:
		return "new"
	}
	return "same"
}

// An identityKind selects the member id, instance id and epoch that a request carries.
type identityKind string

func randomIdentity(r *rand.Rand) identityKind {
	if r.IntN(3) > 0 {
		return "current"
	}
	return pick[identityKind](r, "old-epoch", "old-epoch", "future-epoch", "old-id", "no-instance", "unknown-instance")
}

func (m *groupMember) identity(kind identityKind) committer {
	who := committer{m.id, m.instanceID, m.epoch}
	switch kind {
	case "old-epoch":
		who.epoch = m.previousEpoch
	case "future-epoch":
		who.epoch += 1000
	case "old-id":
		who.memberID = m.previousID
	case "no-instance":
		who.instanceID = nil
	case "unknown-instance":
		who.instanceID = kmsg.StringPtr("unknown")
	}
	return who
}

func randomSubscription(r *rand.Rand) []string {
	return pick(r, []string{"left"}, []string{"left"}, []string{"left", "right"}, []string{"right", "missing"})
}

func (c *members) topicNames(suffixes []string) []string {
	names := []string{}
	for _, suffix := range suffixes {
		names = append(names, c.topics[suffix].name)
	}
	return names
}

// offsetStep returns a step that is the same in both group protocols.
func offsetStep(r *rand.Rand, name string) memberStep {
	kind, target, offset := randomIdentity(r), randomOffsetTarget(r), r.Int64N(100)
	switch r.IntN(12) {
	case 0:
		return newMemberStep(func(c *members) string { return c.commit(9, adminCommitter, target, offset, 0) },
			"commit as admin %v=%d", target, offset)
	case 1:
		return newMemberStep(func(c *members) string { return c.deleteOffset(target) }, "delete-offset %v", target)
	case 2:
		return newMemberStep((*members).deleteGroup, "delete-group")
	case 3:
		return newMemberStep((*members).listGroup, "list")
	case 4, 5:
		version := pick[int16](r, 8, 9, 10)
		return newMemberStep(func(c *members) string { return c.fetchOffsets(version, c.client(name).identity(kind), &target) },
			"fetch v%d %s %s %v", version, name, kind, target)
	}
	version := pick[int16](r, 2, 7, 8, 9, 9, 9, 10, 10)
	return newMemberStep(func(c *members) string { return c.commit(version, c.client(name).identity(kind), target, offset, 0) },
		"commit v%d %s %s %v=%d", version, name, kind, target, offset)
}
