package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/core/controller"
)

// moveView is a partition that gets other replicas.
type moveView struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Before    []int32 `json:"replicas"`
	After     []int32 `json:"new_replicas"`
	Copied    []int32 `json:"copied_to"`
	Bytes     int64   `json:"bytes"` // to copy, of all replicas together; -1: not known
}

// movePlan is what shall change.
type movePlan struct{ moves []moveView }

// matcher returns what says whether a topic is meant.
func (f *reassignFlags) matcher() (func(topic string) bool, error) {
	if !f.pattern {
		return func(topic string) bool { return len(f.topics) == 0 || slices.Contains(f.topics, topic) }, nil
	}
	var patterns []*regexp.Regexp
	for _, text := range f.topics {
		if _, err := regexp.Compile(text); err != nil {
			return nil, usagef("--pattern: %v", err)
		}
		patterns = append(patterns, regexp.MustCompile(`\A(?:`+text+`)\z`))
	}
	return func(topic string) bool {
		return slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(topic) })
	}, nil
}

// planMoves looks at the cluster, and says which partitions should have other replicas.
func (s *session) planMoves(f *reassignFlags, say func(string, ...any)) (*movePlan, error) {
	metadata, err := s.admin.Metadata(s.ctx)
	if err != nil {
		return nil, err
	}
	moving, err := s.moves()
	if err != nil {
		return nil, err
	}
	wanted, err := f.meant(metadata.Topics)
	if err != nil {
		return nil, err
	}
	now := make(map[string][][]int32) // where partitions are, or will be
	for _, t := range metadata.Topics.Sorted() {
		for _, x := range t.Partitions.Sorted() {
			replicas := x.Replicas
			if m := moving.of(x.Topic, x.Partition); m != nil {
				replicas = m.After
			}
			now[x.Topic] = append(now[x.Topic], replicas)
		}
	}
	places, err := f.places(metadata, now, say)
	if err != nil {
		return nil, err
	}
	plan := &movePlan{}
	for _, t := range wanted {
		for i, after := range controller.NewPlacement(places, now[t.Topic]).Spread(now[t.Topic], f.factor) {
			partition := t.Partitions.Sorted()[i].Partition
			if len(after) == 0 {
				there := len(slices.DeleteFunc(slices.Clone(places), func(p controller.Place) bool { return p.Away }))
				return nil, fmt.Errorf("%s[%d] can't have %s on %s: say how many it shall have with --replication-factor %d",
					t.Topic, partition, amount(cmp.Or(f.factor, len(now[t.Topic][i])), "replica"), amount(there, "broker"), there)
			}
			if before := now[t.Topic][i]; !slices.Equal(before, after) {
				plan.moves = append(plan.moves, moveView{Topic: t.Topic, Partition: partition, Before: before, After: after, Copied: without(after, before)})
			}
		}
	}
	plan.weigh(s)
	return plan, nil
}

// meant returns the topics to look at, or the first that is not there.
func (f *reassignFlags) meant(all kadm.TopicDetails) (meant []kadm.TopicDetail, err error) {
	matches, err := f.matcher()
	if err != nil {
		return nil, err
	}
	for _, t := range all.Sorted() {
		if matches(t.Topic) {
			meant = append(meant, t)
		}
	}
	for _, name := range f.topics {
		if !f.pattern && !all.Has(name) {
			return nil, fmt.Errorf("there is no topic %s", name)
		}
	}
	if f.pattern && len(meant) == 0 {
		return nil, fmt.Errorf("no topic's name matches %s (a regular expression: .* stands for any letters)", strings.Join(f.topics, " or "))
	}
	return meant, nil
}

// places returns the brokers to choose from, with what they have.
func (f *reassignFlags) places(m kadm.Metadata, now map[string][][]int32, say func(string, ...any)) ([]controller.Place, error) {
	found := make(map[int32]*controller.Place)
	for _, b := range m.Brokers {
		place := controller.Place{Broker: b.NodeID}
		if b.Rack != nil {
			place.Rack = *b.Rack
		}
		found[b.NodeID] = &place
	}
	for _, id := range f.to {
		if found[id] == nil {
			return nil, fmt.Errorf("there is no broker %d, or it is away: barnabas cluster status shows those that are there", id)
		}
	}
	for _, partitions := range now {
		for _, replicas := range partitions {
			for i, id := range replicas {
				if found[id] == nil {
					found[id] = &controller.Place{Broker: id, Away: true}
				}
				if found[id].Replicas++; i == 0 {
					found[id].Leads++
				}
			}
		}
	}
	var places []controller.Place
	for id, place := range found {
		if slices.Contains(f.drain, id) || len(f.to) > 0 && !slices.Contains(f.to, id) {
			continue
		}
		places = append(places, *place)
	}
	slices.SortFunc(places, func(a, b controller.Place) int { return cmp.Compare(a.Broker, b.Broker) })
	for _, place := range places {
		if place.Away {
			say("broker %d is away: what it has stays there; to move that to others add --drain %d", place.Broker, place.Broker)
		}
	}
	return places, nil
}

func without(ids, others []int32) []int32 {
	return slices.DeleteFunc(append([]int32{}, ids...), func(id int32) bool { return slices.Contains(others, id) })
}

// weigh notes how much is to be copied: as much as the largest replica has, for each new one.
func (m *movePlan) weigh(s *session) {
	sizes := s.sizes()
	for i := range m.moves {
		x := &m.moves[i]
		x.Bytes = -1
		if size := sizes.largest(x.Topic, x.Partition); size >= 0 {
			x.Bytes = size * int64(len(x.Copied))
		}
	}
}

func (m *movePlan) show(asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for _, x := range m.moves {
			writeJSON(&b, x)
		}
		return b.String()
	}
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "PARTITION\tREPLICAS\tNEW\tCOPIED TO\tBYTES")
	copies, bytes := 0, int64(0)
	for _, x := range m.moves {
		copied, size := "-", "-"
		if len(x.Copied) > 0 {
			copied, size = join(x.Copied), numberOr(x.Bytes, "-")
		}
		fmt.Fprintf(table, "%s[%d]\t%s\t%s\t%s\t%s\n", x.Topic, x.Partition, join(x.Before), join(x.After), copied, size)
		copies, bytes = copies+len(x.Copied), bytes+max(x.Bytes, 0)
	}
	_ = table.Flush()
	fmt.Fprintf(&b, "\n%s, %s to copy, %s\n", amount(len(m.moves), "partition"), amount(copies, "replica"), sizeText(bytes))
	return b.String()
}

// sizeText writes a number of bytes for people.
func sizeText(n int64) string {
	for _, unit := range []struct {
		name  string
		bytes int64
	}{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}} {
		if n >= unit.bytes {
			return fmt.Sprintf("%.1f %s", float64(n)/float64(unit.bytes), unit.name)
		}
	}
	return amount(int(n), "byte")
}
