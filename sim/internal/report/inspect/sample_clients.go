package inspect

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"barnabas/sim/internal/clients/client"
)

// downtime is the time from a client's crash to its restart.
type downtime struct {
	client      string
	from, until time.Duration
}

// OnClientCrash records that a client is down from now on. It does nothing on a nil Recorder.
func (r *Recorder) OnClientCrash(id uint64, until time.Duration) {
	if r != nil {
		r.downtimes = append(r.downtimes, downtime{ClientName(id), r.now(), until})
	}
}

// ClientsDownAt returns the clients that have crashed and not yet restarted at the instant.
func (t *Timeline) ClientsDownAt(when time.Duration) []string {
	names := []string{}
	for _, d := range t.downtimes {
		if d.from <= when && when < d.until {
			names = append(names, d.client)
		}
	}
	return names
}

func (r *Recorder) sampleClients() {
	first := 0 // the index of the client's first member
	for i, c := range r.cluster.Clients {
		for len(r.members) < first+len(c.Members) {
			r.members = append(r.members, new(track[Member]))
		}
		if i == len(r.reading) {
			r.reading = append(r.reading, nil)
		}
		if c.Now() == r.cluster.Now() || r.hasNewFault { // the client has just had a step, or may have crashed
			for k := range c.Members {
				r.sampleMember(r.members[first+k], c, k)
			}
			r.reading[i] = r.samplePositions(c, r.reading[i])
		}
		first += len(c.Members)
	}
}

// memberName returns the name of the client, or if that has several members the name that violations
// have for this one.
func memberName(c *client.Client, index int) string {
	if len(c.Members) == 1 {
		return ClientName(c.Options().ID)
	}
	return fmt.Sprintf("member %d.%d", c.Options().ID, c.Members[index].ID())
}

func (r *Recorder) sampleMember(history *track[Member], c *client.Client, index int) {
	was, member := history.last(), c.Members[index]
	m := Member{
		Group: member.Group(), Client: ClientName(c.Options().ID), Name: memberName(c, index),
		Generation: member.Generation(), Partitions: []string{},
	}
	for _, p := range member.OwnedPartitions() {
		m.Partitions = append(m.Partitions, p.String())
	}
	slices.Sort(m.Partitions)
	if reflect.DeepEqual(m, was) {
		return
	}
	history.set(r, m)
	switch {
	case slices.Equal(m.Partitions, was.Partitions):
	case len(m.Partitions) == 0:
		r.addf(KindGroup, "%s owns nothing in group %s", m.Name, m.Group)
	default:
		r.addf(KindGroup, "%s owns %s in group %s", m.Name, strings.Join(m.Partitions, ", "), m.Group)
	}
}

// samplePositions records the positions of the client's consumers and members, and returns their tracks.
// before is the result of the previous call.
func (r *Recorder) samplePositions(c *client.Client, before []*positionTrack) (now []*positionTrack) {
	name := ClientName(c.Options().ID)
	sample := func(who consumer, of *client.Consumer) {
		if l := r.logsByName[of.Partition().String()]; l != nil && of.HasStarted() && !of.Stopped() {
			now = append(now, r.setPosition(l, who, of))
		}
	}
	for i, one := range c.Consumers {
		sample(consumer{name, name, "", i}, one)
	}
	for i, m := range c.Members {
		for _, one := range m.Consumers() {
			sample(consumer{name, memberName(c, i), m.Group(), i}, one)
		}
	}
	for _, history := range before {
		if !slices.Contains(now, history) {
			history.set(r, optionalOffset{})
		}
	}
	return now
}

func (r *Recorder) setPosition(l *Log, who consumer, of *client.Consumer) *positionTrack {
	i := slices.IndexFunc(l.positions, func(history *positionTrack) bool { return history.consumer == who })
	if i < 0 {
		i, l.positions = len(l.positions), append(l.positions, &positionTrack{consumer: who})
	}
	history := l.positions[i]
	was, now := history.last(), optionalOffset{of.Position(), true}
	if was == now {
		return history
	}
	history.set(r, now)
	switch {
	case who.group == "":
	case !was.exists:
		r.addOfLog(l, KindGroup, "%s starts %s at offset %d in group %s", who.name, l.Name, now.offset, who.group)
	default:
		// A member that has jumped to the log start offset has not processed what lies before it.
		first, seen := max(was.offset, of.FirstOffset()), l.processedEnd[who.group]
		r.addProcessing(l, who, first, min(seen, now.offset), " again")
		r.addProcessing(l, who, max(first, seen), now.offset, "")
		l.processedEnd[who.group] = max(seen, now.offset)
	}
	return history
}

// addProcessing records that a member has processed the offsets [first, end), if there are any.
func (r *Recorder) addProcessing(l *Log, who consumer, first, end int64, again string) {
	if first >= end {
		return
	}
	text := fmt.Sprintf("%s processes %s of %s%s in group %s", who.name, formatOffsets(first, end), l.Name, again, who.group)
	r.addOfRecord(l, KindGroup, l.committedBatch(first), first, text)
	stage := Stage{r.now(), "processed" + again, fmt.Sprintf("by %s in group %s", who.name, who.group)}
	for b := l.committedBatch(first); b != nil && b.Base < end; b = l.committedBatch(b.End) {
		b.clientStages = append(b.clientStages, stage)
	}
}

// committedBatch returns the batch that a running replica now has at a committed offset, or nil.
func (l *Log) committedBatch(offset int64) *Batch {
	for _, id := range l.brokers {
		if replica := l.lastReplica(id); replica.LogStart <= offset && offset < replica.HighWatermark {
			return l.batchAt(replica.epochAt(offset), offset)
		}
	}
	return nil
}
