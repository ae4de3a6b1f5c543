package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/linearizability"
)

func (r *Recorder) sharedPartitions() []*partition { return slices.Concat(r.plain, r.transacted) }

type position struct {
	partition string
	offset    int64
}

// storedRecord is a record that a final read_committed read has returned.
type storedRecord struct {
	position
	created time.Time
}

// awaitDrained waits until the share group's start offsets have reached the ends. Kafka reports a
// start offset only once a later acknowledgement has stored it, so more end records are written.
func (r *Recorder) awaitDrained(ctx context.Context, producer *kgo.Client, ends map[*partition]int64) error {
	return r.retry(ctx, func(ctx context.Context) error {
		request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
		request.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: r.name(ShareGroups)}}
		response, err := request.RequestWith(ctx, r.admin)
		if err != nil {
			return err
		}
		starts := map[*partition]int64{}
		for _, group := range response.Groups {
			for _, topic := range group.Topics {
				for _, p := range topic.Partitions {
					starts[r.findPartition(topic.Topic, p.Partition)] = p.StartOffset
				}
			}
		}
		for _, p := range r.sharedPartitions() {
			if starts[p] < ends[p] {
				producer.TryProduce(ctx, p.newRecord(endID), nil)
				err = fmt.Errorf("the share group is at offset %d of %s, which ends at %d", starts[p], p.name, ends[p])
			}
		}
		return err
	})
}

// addDrained records that the group has passed the records, and returns how many it has left out.
// Those were never processed, but lost responses may have used up their delivery attempts.
func addDrained(h *linearizability.ShareHistory, records []storedRecord, lostResponses []time.Time, now int64) (unknown int) {
	finished, counts := map[position]bool{}, map[position]int32{}
	for _, e := range h.Events {
		switch at := (position{e.Partition, e.Offset}); {
		case e.Kind == linearizability.ShareAcquire:
			counts[at] = max(counts[at], e.Count)
		case e.Kind == linearizability.ShareAck && e.Ack != linearizability.Release:
			finished[at] = true
		}
	}
	for _, record := range records {
		earlier, _ := slices.BinarySearchFunc(lostResponses, record.created, time.Time.Compare)
		attemptsLeft := int(h.DeliveryLimit - counts[record.position])
		last := &h.Events[len(h.Events)-1]
		switch {
		case !finished[record.position] && attemptsLeft > 0 && len(lostResponses)-earlier >= attemptsLeft:
			unknown++
		case last.Kind == linearizability.ShareDrained && record.position == position{last.Partition, last.Offset + int64(last.Count)}:
			last.Count++
		default:
			h.Events = append(h.Events, shareEvent{
				Kind: linearizability.ShareDrained, Time: now, Partition: record.partition, Offset: record.offset, Count: 1,
			})
		}
	}
	return unknown
}

// resolveEpochs sets the leader epoch of each delivery, which the client does not tell.
//
// A deposed leader may deliver a record that its successor has finished, but cannot confirm an
// acknowledgement. So such a delivery is dropped if its epoch is unknown and it was not confirmed.
func resolveEpochs(events []shareEvent, partitions []*partition) []shareEvent {
	byName, confirmed, finished := map[string]*partition{}, map[uint32]bool{}, map[position]bool{}
	for _, p := range partitions {
		byName[p.name] = p
	}
	for _, e := range events {
		if e.Kind == linearizability.ShareAlive {
			confirmed[e.Session] = true
		}
	}
	kept := events[:0]
	for _, e := range events {
		switch at := (position{e.Partition, e.Offset}); {
		case e.Kind == linearizability.ShareAckOK && e.Ack != linearizability.Release:
			finished[at] = true
		case e.Kind == linearizability.ShareAcquire:
			e.Epoch = byName[e.Partition].epochDuring(e.Call, e.Time)
			if finished[at] && e.Epoch == linearizability.NoEpoch && !confirmed[e.Session] {
				continue
			}
		}
		kept = append(kept, e)
	}
	return kept
}
