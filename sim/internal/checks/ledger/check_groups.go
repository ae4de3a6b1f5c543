package ledger

import (
	"slices"

	"barnabas/sim/internal/checks/violation"
)

// Group tracks the assignments that the members of one consumer group received, and what they
// consumed.
//
// A group whose offsets may expire can be deleted, and then restarts at generation 1. Generations
// are therefore checked only after a commit of an offset that does not expire, which keeps the
// group alive.
type Group struct {
	ledger           *Ledger
	name             string
	persistent       bool
	syncedGeneration int32                          // the latest generation in which a member received its assignment
	owners           map[GenerationPartition]string // the member that received each partition
	assignments      map[int32]map[Partition]string // what the group leader assigned in each generation
	readEnd          map[Partition]int64            // all earlier records were consumed by some member, or deleted
	ownerships       map[Partition][]ownership
	commits          map[Partition][]offsetCommit
	rewinds          int    // calls of RewindGroups
	ownerInvariant   string // the invariant to report if a partition has two owners
}

// GenerationPartition is a partition in one generation or epoch of a group.
type GenerationPartition struct {
	Generation int32
	Partition  Partition
}

// Group returns the named group, creating it if necessary.
func (l *Ledger) Group(name string) *Group {
	g := l.groups[name]
	if g == nil {
		g = &Group{ledger: l, name: name, owners: make(map[GenerationPartition]string), assignments: make(map[int32]map[Partition]string), readEnd: make(map[Partition]int64), ownerships: make(map[Partition][]ownership), commits: make(map[Partition][]offsetCommit), ownerInvariant: "OneOwner"}
		l.groups[name] = g
	}
	return g
}

// SetOwnerInvariant sets the invariant that is reported if a partition has two owners. In streams
// groups, for example, partitions represent tasks.
func (g *Group) SetOwnerInvariant(name string) { g.ownerInvariant = name }

// GroupSnapshot is what the members knew when a request was sent.
type GroupSnapshot struct {
	persistent       bool
	syncedGeneration int32
	rewinds          int
}

// Snapshot returns what the members know now. The coordinator that handles a request sent now knows
// at least as much.
func (g *Group) Snapshot() GroupSnapshot {
	return GroupSnapshot{g.persistent, g.syncedGeneration, g.rewinds}
}

// RewindGroups records that coordinators may have lost their latest records. Their groups may repeat
// the generations and assignments seen so far, but not later ones.
func (l *Ledger) RewindGroups() {
	for _, g := range l.groups {
		g.rewinds++
		g.persistent, g.syncedGeneration = false, 0
		clear(g.owners)
		clear(g.assignments)
		clear(g.ownerships)
		clear(g.commits)
	}
}

// hasUniqueGenerations reports whether the coordinator that handles the request must remember the
// group's generations.
func (g *Group) hasUniqueGenerations(atSend GroupSnapshot) bool {
	return atSend.persistent && atSend.rewinds == g.rewinds
}

// CheckJoin checks the generation in a JoinGroup response.
func (g *Group) CheckJoin(atSend GroupSnapshot, member string, generation int32) {
	if g.hasUniqueGenerations(atSend) && generation < atSend.syncedGeneration {
		g.ledger.reportf("GenerationMonotone", "group %s: member %s joined generation %d after members had received assignments of generation %d",
			violation.Group(g.name), member, generation, atSend.syncedGeneration)
	}
}

// CheckAssignment checks the assignment that a member received for a generation.
func (g *Group) CheckAssignment(atSend GroupSnapshot, member string, generation int32, parts []Partition) {
	if !g.hasUniqueGenerations(atSend) {
		return
	}
	g.syncedGeneration = max(g.syncedGeneration, generation)
	g.checkAssignmentDelivered(member, generation, parts)
	for _, p := range parts {
		key := GenerationPartition{generation, p}
		if other, owned := g.owners[key]; owned && other != member {
			g.ledger.reportf("OneOwner", "group %s, generation %d: %s is assigned to both %s and %s",
				violation.Group(g.name), generation, p, other, member)
		}
		g.owners[key] = member
	}
}

// RecordAssignment records the group leader's assignment for a generation, once the coordinator has
// accepted it. Generations are unique only once the group is persistent.
func (g *Group) RecordAssignment(generation int32, parts map[Partition]string) {
	if g.persistent && g.assignments[generation] == nil {
		g.assignments[generation] = parts
	}
}

// checkAssignmentDelivered checks that a member received every partition that the group leader
// assigned to it.
func (g *Group) checkAssignmentDelivered(member string, generation int32, own []Partition) {
	for index := range int32(len(g.assignments[generation])) {
		for p, to := range g.assignments[generation] {
			if p.Index == index && to == member && !slices.Contains(own, p) {
				g.ledger.reportf("AssignmentLost", "group %s, generation %d: the group leader assigned %s to %s, which received %v",
					violation.Group(g.name), generation, p, member, own)
				return
			}
		}
	}
}

// CheckCommit reports a violation if the broker accepted an offset commit from a fenced generation.
// stays means that the offset has no retention time of its own. fenced means that members of older
// generations must not commit. In the consumer protocol they may, as long as they own the
// partition.
func (g *Group) CheckCommit(atSend GroupSnapshot, member string, generation int32, stays, fenced bool) {
	if fenced && atSend.persistent && atSend.rewinds == g.rewinds && generation < atSend.syncedGeneration {
		g.ledger.reportf("FencedCommit", "group %s: member %s committed in generation %d after members had received assignments of generation %d",
			violation.Group(g.name), member, generation, atSend.syncedGeneration)
	}
	g.persistent = g.persistent || stays
}

// CheckStartOffset checks the committed offset at which a member starts: the group must have
// consumed everything before it.
func (g *Group) CheckStartOffset(member string, p Partition, offset int64) {
	if read := g.readEnd[p]; offset > read {
		g.ledger.reportf("GroupSkipped", "group %s: member %s starts %s at offset %d, but no member consumed offset %d",
			violation.Group(g.name), member, p, offset, violation.Offset(read))
	}
}

// Read records that a member consumed [from, to), or found it deleted.
func (g *Group) Read(p Partition, from, to int64) {
	if from <= g.readEnd[p] {
		g.readEnd[p] = max(g.readEnd[p], to)
	}
}

// ownership is an interval in which a member of the consumer protocol certainly owned a partition:
// from when the coordinator knew it, until the member last reported it. A member owns a revoked
// partition until it confirms the revocation.
type ownership struct {
	member      string
	from, until int64
	released    bool // the member has given up the partition
}

// offsetCommit is an offset commit that was accepted between sentAt and ackedAt.
type offsetCommit struct {
	member          string
	sentAt, ackedAt int64
}

// RecordCommit records an accepted offset commit of a member of the consumer protocol. If another
// member owned the partition throughout, the commit came from a former owner, and would cause that
// member's work to be repeated.
func (g *Group) RecordCommit(member string, sentAt, ackedAt int64, p Partition) {
	g.commits[p] = append(g.commits[p], offsetCommit{member, sentAt, ackedAt})
}

// checkCommits checks the commits that were accepted during the given ownership.
func (g *Group) checkCommits(p Partition, own *ownership) {
	g.commits[p] = slices.DeleteFunc(g.commits[p], func(c offsetCommit) bool {
		if c.member != own.member && own.from <= c.sentAt && c.ackedAt <= own.until {
			g.ledger.reportf("FencedCommit", "group %s: an offset commit for %s was accepted from member %s while member %s owned the partition",
				violation.Group(g.name), p, c.member, own.member)
		}
		return c.ackedAt <= own.until
	})
}

// CheckOwnership checks the partitions that a member reports as owned in a heartbeat. If two
// members owned the same partition, one must have released it before the other received it. If
// proves is false, the response confirms nothing, and only ends the ownerships that the member no
// longer reports.
func (g *Group) CheckOwnership(member string, sentAt, now int64, parts []Partition, proves bool) {
	for p, holds := range g.ownerships {
		for i := range holds {
			if h := &holds[i]; h.member == member && !slices.Contains(parts, p) {
				h.released = true
			}
		}
	}
	if !proves {
		return
	}
	for _, p := range parts {
		at := slices.IndexFunc(g.ownerships[p], func(h ownership) bool { return h.member == member && !h.released })
		if at < 0 {
			g.ownerships[p] = append(g.ownerships[p], ownership{member: member, from: now, until: now})
			continue
		}
		own := &g.ownerships[p][at]
		own.until = max(own.until, sentAt)
		g.checkCommits(p, own)
		for _, other := range g.ownerships[p] {
			if other.member != member && other.from < own.until && own.from < other.until {
				g.ledger.reportf(g.ownerInvariant, "group %s: %s is owned by members %s and %s at the same time",
					violation.Group(g.name), p, member, other.member)
			}
		}
	}
}
