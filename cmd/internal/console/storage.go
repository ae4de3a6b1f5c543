package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"

	logevent "barnabas/core/event"
	"barnabas/core/storage"
)

// storageHealth is a sample of the brokers' corrupt ranges and blocked states, and of what they have
// set aside. Apache Kafka reports none of these.
type storageHealth struct {
	Corrupt  []corruptRange `json:"corrupt"`
	SetAside []setAside     `json:"set_aside"` // without uncommitted tails, which are routine

	blocked []problem
}

// corruptRange is a range of offsets that a replica cannot read. End is exclusive.
type corruptRange struct {
	Broker    int32  `json:"broker"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Start     int64  `json:"start"`
	End       int64  `json:"end"`
}

type setAside struct {
	Broker    int32  `json:"broker"`
	Kind      string `json:"kind"`
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Bytes     int64  `json:"bytes"`
}

// healthTag is the tagged field that holds a protocol.DescribeLogDirsHealth. kmsg does not know it.
const healthTag = 63

func (c *console) loadStorageHealth(previous *storageHealth) (*storageHealth, time.Duration) {
	t, h, responded := c.topology.get(), &storageHealth{}, make(map[int32]bool)
	previous = cmp.Or(previous, &storageHealth{})
	gather(c, t, new(warnings), func(*broker) kmsg.Request { // the disks sample has the same warnings
		return &kmsg.DescribeLogDirsRequest{Topics: []kmsg.DescribeLogDirsRequestTopic{}}
	}, func(b *broker, response *kmsg.DescribeLogDirsResponse) {
		for i := range response.Dirs {
			responded[b.ID] = response.Dirs[i].ErrorCode == 0
			response.Dirs[i].UnknownTags.Each(func(tag uint32, value []byte) {
				switch tag {
				case healthTag:
					h.decode(b.ID, value)
				case blockedTag:
					h.blocked = append(h.blocked, decodeBlocked(b.ID, value)...)
				}
			})
		}
	})
	for _, r := range previous.Corrupt {
		if !responded[r.Broker] && t.broker(r.Broker) != nil { // a broker that is down has repaired nothing
			h.Corrupt = append(h.Corrupt, r)
		}
	}
	slices.SortStableFunc(h.Corrupt, func(a, b corruptRange) int { return cmp.Compare(a.Broker, b.Broker) })
	slices.SortStableFunc(h.SetAside, func(a, b setAside) int { return cmp.Compare(a.Broker, b.Broker) })
	sortProblems(h.blocked)
	before, after := previous.corruptReplicas(), h.corruptReplicas()
	changes := make(changeSet)
	report := func(in, notIn []corruptRange, level, format string) {
		for _, r := range in {
			if _, isLogged := c.loggingBrokers.Load(r.Broker); !isLogged && !slices.Contains(notIn, r) {
				name := partitionID{r.Topic, r.Partition}.String()
				changes.add(change{0, kindStorage, level, "partition", fmt.Sprintf(format, r.Broker)}, name)
			}
		}
	}
	report(after, before, levelError, "Broker %d has corrupt records in %%s")
	report(before, after, levelOK, "Broker %d no longer has corrupt records in %%s")
	c.events.addChanges(changes)
	return h, t.refresh
}

func (h *storageHealth) decode(broker int32, value []byte) {
	r := kbin.Reader{Src: value}
	if r.Uvarint() != 1 { // 1 marks a nullable struct as present
		return
	}
	for range r.CompactArrayLen() {
		s := setAside{broker, r.CompactString(), r.CompactString(), r.Int32(), r.Int64()}
		if kmsg.SkipTags(&r); r.Ok() && s.Kind != storage.QuarantineTail {
			h.SetAside = append(h.SetAside, s)
		}
	}
	for range r.CompactArrayLen() {
		corrupt := corruptRange{broker, r.CompactString(), r.Int32(), r.Int64(), r.Int64()}
		if kmsg.SkipTags(&r); r.Ok() {
			h.Corrupt = append(h.Corrupt, corrupt)
		}
	}
}

// corruptReplicas returns one entry without offsets for each replica that has corrupt ranges.
func (h *storageHealth) corruptReplicas() (replicas []corruptRange) {
	for _, r := range h.Corrupt {
		replicas = append(replicas, corruptRange{Broker: r.Broker, Topic: r.Topic, Partition: r.Partition})
	}
	return slices.Compact(replicas)
}

// ObserveLog adds the corruption and repairs in the log of a broker in this process to the timeline.
// A repair takes milliseconds, so samples miss most of them. ObserveLog does not block.
func (s *Server) ObserveLog(broker int32, entry logevent.Entry) {
	var level, format string
	switch entry.Event {
	case logevent.StorageDamaged:
		level, format = levelError, "Broker {broker} found corruption in {partition}, offsets {first_offset} to {last_offset}"
	case logevent.ReplicaNoCopy:
		level, format = levelError, "Broker {broker} cannot repair {partition}: no replica has offsets {first_offset} to {last_offset}"
	case logevent.ReplicaRepaired:
		level, format = levelOK, "Broker {broker} repaired {partition} with {bytes} bytes from other replicas"
	case logevent.QuorumRepaired, logevent.QuorumRepairedBySnapshot:
		level, format = levelOK, "Broker {broker} repaired {partition}"
	default:
		return
	}
	replacements, topic := []string{"{broker}", strconv.Itoa(int(broker))}, ""
	entry.Attributes(func(key string, value any) {
		text := fmt.Sprint(value)
		if replacements = append(replacements, "{"+key+"}", text); key == "partition" {
			topic = text[:max(strings.LastIndexByte(text, '-'), 0)]
		}
	})
	// The log bypasses ACLs, so a topic that the console may not describe stays hidden.
	c := s.console
	if t := c.topology.peek(); t != nil && (t.topic(topic) != nil || topic == metadataTopic) {
		c.loggingBrokers.Store(broker, true)
		c.events.add(time.Now(), kindStorage, level, strings.NewReplacer(replacements...).Replace(format))
	}
}
