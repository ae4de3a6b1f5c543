package ledger

import (
	"fmt"
	"slices"
)

// Group is what the members of one consumer group were told, and what they read together.
//
// A group whose offsets may expire can be forgotten, and begins at generation 1 again. So generations count here only once an offset
// was committed that stays: from then on the group does.
type Group struct {
	ledger           *Ledger
	name             string
	persistent       bool
	syncedGeneration int32                          // the newest generation in which a member was told its part
	owners           map[GenerationPartition]string // who was told to own what
	assignments      map[int32]map[Partition]string // … and what the leader of each generation gave to whom
	readEnd          map[Partition]int64            // all records before the offset were read by some member, or deleted
	ownerships       map[Partition][]ownership
	commits          map[Partition][]offsetCommit
	ownerInvariant   string // the invariant that each partition has one owner
}

// GenerationPartition is a partition in one generation, or epoch, of a group.
type GenerationPartition struct {
	Generation int32
	Partition  Partition
}

// Group returns what is known of the group.
func (l *Ledger) Group(name string) *Group {
	g := l.groups[name]
	if g == nil {
		g = &Group{ledger: l, name: name, owners: make(map[GenerationPartition]string), assignments: make(map[int32]map[Partition]string), readEnd: make(map[Partition]int64), ownerships: make(map[Partition][]ownership), commits: make(map[Partition][]offsetCommit), ownerInvariant: "OneOwner"}
		l.groups[name] = g
	}
	return g
}

// SetOwnerInvariant gives the invariant another name that each partition has one owner: to some groups, partitions are something else.
func (g *Group) SetOwnerInvariant(name string) { g.ownerInvariant = name }

// GroupSnapshot is what members knew at the moment when one of them asked for something.
type GroupSnapshot struct {
	persistent       bool
	syncedGeneration int32
}

// Snapshot returns what members know now. A request that is sent now is answered by a coordinator that knows it too.
func (g *Group) Snapshot() GroupSnapshot { return GroupSnapshot{g.persistent, g.syncedGeneration} }

// CheckJoin judges the generation that a member was told to be in, having asked at that moment.
func (g *Group) CheckJoin(atSend GroupSnapshot, member string, generation int32) {
	if atSend.persistent && generation < atSend.syncedGeneration {
		g.ledger.Violate("GenerationMonotone", fmt.Sprintf("group %s: member %s joins generation %d, after others had been assigned their parts of generation %d",
			g.name, member, generation, atSend.syncedGeneration))
	}
}

// CheckAssignment judges the part of a generation that a member was told, having asked at that moment.
func (g *Group) CheckAssignment(atSend GroupSnapshot, member string, generation int32, parts []Partition) {
	if !atSend.persistent {
		return
	}
	g.syncedGeneration = max(g.syncedGeneration, generation)
	g.checkAssignmentDelivered(member, generation, parts)
	for _, p := range parts {
		key := GenerationPartition{generation, p}
		if other, owned := g.owners[key]; owned && other != member {
			g.ledger.Violate("OneOwner", fmt.Sprintf("group %s, generation %d: %s belongs to %s and to %s", g.name, generation, p, other, member))
		}
		g.owners[key] = member
	}
}

// RecordAssignment notes what the leader of a generation gave to whom, once the coordinator has taken that.
func (g *Group) RecordAssignment(generation int32, parts map[Partition]string) {
	if g.assignments[generation] == nil {
		g.assignments[generation] = parts
	}
}

// checkAssignmentDelivered judges that a member was told all that the leader of the generation gave it.
func (g *Group) checkAssignmentDelivered(member string, generation int32, own []Partition) {
	for index := range int32(len(g.assignments[generation])) {
		for p, to := range g.assignments[generation] {
			if p.Index == index && to == member && !slices.Contains(own, p) {
				g.ledger.Violate("AssignmentLost", fmt.Sprintf("group %s, generation %d: its leader gave %s to %s, who was told %v", g.name, generation, p, member, own))
				return
			}
		}
	}
}

// CheckCommit judges a commit that was confirmed to a member of the generation, who had sent it at that moment. stays says that the offset has
// no retention of its own, fenced that members of older generations may not commit. (In the new protocol they may, as long as the
// partition is theirs.)
func (g *Group) CheckCommit(atSend GroupSnapshot, member string, generation int32, stays, fenced bool) {
	if fenced && atSend.persistent && generation < atSend.syncedGeneration {
		g.ledger.Violate("FencedCommit", fmt.Sprintf("group %s: member %s committed in generation %d, after others had been assigned their parts of generation %d",
			g.name, member, generation, atSend.syncedGeneration))
	}
	g.persistent = g.persistent || stays
}

// CheckStartOffset judges where a member begins to read, on the coordinator's word: the group has read everything before.
func (g *Group) CheckStartOffset(member string, p Partition, offset int64) {
	if read := g.readEnd[p]; offset > read {
		g.ledger.Violate("GroupSkipped", fmt.Sprintf("group %s: member %s begins %s at offset %d, and nobody read offset %d", g.name, member, p, offset, read))
	}
}

// Read notes that a member read everything from one offset up to the other, or found it deleted.
func (g *Group) Read(p Partition, from, to int64) {
	if from <= g.readEnd[p] {
		g.readEnd[p] = max(g.readEnd[p], to)
	}
}

// ownership is the time in which a member of the new protocol certainly had a partition: since the coordinator had heard of it, until the member
// last said so. What it is to lose is its own until it has said that it gave it up.
type ownership struct {
	member      string
	from, until int64
	released    bool // the member gave it up
}

// offsetCommit is an offset that was taken from a member between two moments.
type offsetCommit struct {
	member          string
	sentAt, ackedAt int64
}

// RecordCommit notes that an offset of the partition was taken from a member of the new protocol, who had sent it at that moment. If another member
// had the partition all that time, it is a former owner's, and would have that member's work be done again.
func (g *Group) RecordCommit(member string, sentAt, ackedAt int64, p Partition) {
	g.commits[p] = append(g.commits[p], offsetCommit{member, sentAt, ackedAt})
}

// checkCommits judges the commits that were taken while the partition was certainly the holder's.
func (g *Group) checkCommits(p Partition, own *ownership) {
	g.commits[p] = slices.DeleteFunc(g.commits[p], func(c offsetCommit) bool {
		if c.member != own.member && own.from <= c.sentAt && c.ackedAt <= own.until {
			g.ledger.Violate("FencedCommit", fmt.Sprintf("group %s: an offset of %s was taken from member %s, while member %s had that partition", g.name, p, c.member, own.member))
		}
		return c.ackedAt <= own.until
	})
}

// CheckOwnership judges what a member says it has in a heartbeat, which was sent at that moment and is answered now. Of two members that had the same partition,
// one gave it up before the other got it. Where the answer proves nothing, it only ends what the member no longer has.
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
				g.ledger.Violate(g.ownerInvariant, fmt.Sprintf("group %s: %s belongs to member %s and to member %s at the same time", g.name, p, member, other.member))
			}
		}
	}
}
