package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// underWay is a partition that is being moved.
type underWay struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Before    []int32 `json:"replicas"`
	After     []int32 `json:"new_replicas"`
	Lacking   []int32 `json:"not_in_sync"` // of the new ones
	Copied    int     `json:"copied_percent"`
}

type movesUnderWay []underWay

func (m movesUnderWay) of(topic string, partition int32) *underWay {
	i, found := slices.BinarySearchFunc(m, underWay{Topic: topic, Partition: partition}, byPlace)
	if !found {
		return nil
	}
	return &m[i]
}

func byPlace(a, b underWay) int {
	return cmp.Or(strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}

// moves asks which partitions are being moved.
func (s *session) moves() (all movesUnderWay, err error) {
	request := kmsg.NewPtrListPartitionReassignmentsRequest() // of all topics
	answer, err := request.RequestWith(s.ctx, s.Client)
	if err == nil {
		err = kerr.ErrorForCode(answer.ErrorCode)
	}
	if err != nil {
		return nil, refusal(err, "")
	}
	for _, t := range answer.Topics {
		for _, x := range t.Partitions {
			all = append(all, underWay{
				Topic: t.Topic, Partition: x.Partition, Before: without(x.Replicas, x.AddingReplicas), After: without(x.Replicas, x.RemovingReplicas),
			})
		}
	}
	slices.SortFunc(all, byPlace)
	return all, nil
}

// movesMeant returns those of the topics that are meant.
func (s *session) movesMeant(f *reassignFlags) (movesUnderWay, error) {
	all, err := s.moves()
	if err != nil {
		return nil, err
	}
	matches, err := f.matcher()
	return slices.DeleteFunc(all, func(x underWay) bool { return !matches(x.Topic) }), err
}

// showMoves shows what is being moved, and how far it is.
func (p *program) showMoves(s *session, f *reassignFlags) error {
	all, err := s.movesMeant(f)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		p.say("no partition is being moved")
		return nil
	}
	details, err := s.admin.ListTopicsWithInternal(s.ctx)
	if err != nil {
		return err
	}
	sizes := s.sizes()
	for i := range all {
		x := &all[i]
		x.Lacking = without(x.After, details[x.Topic].Partitions[x.Partition].ISR)
		x.Copied = sizes.copied(x)
	}
	p.print(all.show(f.json()))
	return nil
}

func (m movesUnderWay) show(asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "PARTITION\tREPLICAS\tNEW\tNOT IN SYNC\tCOPIED")
	}
	for _, x := range m {
		if asJSON {
			writeJSON(&b, x)
			continue
		}
		lacking := "-"
		if len(x.Lacking) > 0 {
			lacking = join(x.Lacking)
		}
		fmt.Fprintf(table, "%s[%d]\t%s\t%s\t%s\t%d%%\n", x.Topic, x.Partition, join(x.Before), join(x.After), lacking, x.Copied)
	}
	_ = table.Flush()
	return b.String()
}

// cancelMoves has partitions that are being moved stay where they were.
func (p *program) cancelMoves(s *session, f *reassignFlags) error {
	all, err := s.movesMeant(f)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		p.say("no partition is being moved")
		return nil
	}
	wanted := make(kadm.AlterPartitionAssignmentsReq)
	for _, x := range all {
		p.say("%s[%d] is on its way from %s to %s", x.Topic, x.Partition, join(x.Before), join(x.After))
		wanted.CancelAssign(x.Topic, x.Partition)
	}
	if f.dry {
		return nil
	}
	if err := p.confirm(f.yes, fmt.Sprintf("have %s stay?", amount(len(all), "partition"))); err != nil {
		return err
	}
	return p.alterAssignments(s, wanted)
}

const (
	movesFirstPause = 100 * time.Millisecond
	movesPause      = time.Second
	movesNews       = 5 * time.Second
	movesHeard      = 5 * time.Second // how long a broker may take to hear where the controller has put partitions
)

// awaitMoves returns when all that is wanted is so, and tells how far it is meanwhile.
func (p *program) awaitMoves(s *session, wanted kadm.AlterPartitionAssignmentsReq) error {
	total, told, pause := 0, time.Now(), movesFirstPause
	var ended time.Time // when the controller first said that nothing of ours moves any more
	for _, partitions := range wanted {
		total += len(partitions)
	}
	for {
		all, err := s.moves()
		if s.ctx.Err() != nil {
			p.say("the partitions move on: %s --status shows how far they are", clusterReassignPath)
			return nil
		}
		if err != nil {
			return err
		}
		left := 0
		for _, x := range all {
			if _, ours := wanted[x.Topic][x.Partition]; ours {
				left++
			}
		}
		if left > 0 {
			ended = time.Time{}
		} else {
			if ended.IsZero() {
				ended = time.Now()
			}
			strays, err := s.strays(wanted)
			if err != nil {
				return err
			}
			if len(strays) == 0 {
				p.say("%s moved", amount(total, "partition"))
				return nil
			}
			if time.Since(ended) > movesHeard {
				for _, line := range strays {
					p.say("%s", line)
				}
				return fmt.Errorf("%s did not arrive", amount(len(strays), "partition"))
			}
		}
		if time.Since(told) >= movesNews {
			told = time.Now()
			p.say("%d of %s have moved", total-left, amount(total, "partition"))
		}
		select {
		case <-s.ctx.Done():
		case <-time.After(pause):
		}
		pause = min(2*pause, movesPause)
	}
}

// strays names the partitions that are not where they were to go. Either somebody has had them go elsewhere, or the broker that is asked
// has not heard yet what the controller decided.
func (s *session) strays(wanted kadm.AlterPartitionAssignmentsReq) (lines []string, err error) {
	details, err := s.admin.ListTopicsWithInternal(s.ctx)
	if err != nil {
		return nil, err
	}
	for _, topic := range slices.Sorted(maps.Keys(wanted)) {
		for _, partition := range slices.Sorted(maps.Keys(wanted[topic])) {
			if is := details[topic].Partitions[partition].Replicas; !slices.Equal(is, wanted[topic][partition]) {
				lines = append(lines, fmt.Sprintf("%s[%d] is on %s, and was to go to %s: somebody has had it go elsewhere",
					topic, partition, join(is), join(wanted[topic][partition])))
			}
		}
	}
	return lines, nil
}

// logSizes are the bytes of replicas, by topic, partition and broker.
type logSizes map[string]map[int32]map[int32]int64

// sizes asks all brokers. What one of them does not say is not there.
func (s *session) sizes() logSizes {
	sizes := make(logSizes)
	described, _ := s.admin.DescribeAllLogDirs(s.ctx, nil)
	described.Each(func(d kadm.DescribedLogDir) {
		d.Topics.Each(func(x kadm.DescribedLogDirPartition) {
			if sizes[x.Topic] == nil {
				sizes[x.Topic] = make(map[int32]map[int32]int64)
			}
			if sizes[x.Topic][x.Partition] == nil {
				sizes[x.Topic][x.Partition] = make(map[int32]int64)
			}
			sizes[x.Topic][x.Partition][x.Broker] = x.Size
		})
	})
	return sizes
}

// largest returns the size of the partition's largest replica, or -1.
func (s logSizes) largest(topic string, partition int32) int64 {
	most := int64(-1)
	for _, size := range s[topic][partition] {
		most = max(most, size)
	}
	return most
}

// copied returns how much of the new replicas is there, in percent.
func (s logSizes) copied(x *underWay) int {
	added, largest, has := without(x.After, x.Before), s.largest(x.Topic, x.Partition), int64(0)
	for _, id := range added {
		has += s[x.Topic][x.Partition][id]
	}
	if len(added) == 0 || largest <= 0 {
		return 100
	}
	return int(100 * has / (largest * int64(len(added))))
}
