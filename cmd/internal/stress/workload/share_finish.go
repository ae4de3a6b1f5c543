package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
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

// drainShareGroup waits until the share group has passed the ends of the partitions that were read,
// and tells the checkers about each that it has passed.
func (r *Recorder) drainShareGroup(ctx context.Context, reads []finalRead) {
	reads = slices.DeleteFunc(slices.Clone(reads), func(read finalRead) bool {
		return !slices.Contains(r.sharedPartitions(), read.partition)
	})
	if len(reads) == 0 {
		return
	}
	starts := map[*partition]int64{}
	// A record whose acknowledgement was lost stays locked, however healthy the cluster is.
	timeout := r.Timeout + r.recording.History.Shares.LockDuration
	err := r.withClient(ctx, func(producer *kgo.Client) error {
		return r.retryWhileAdvancing(ctx, timeout, func(ctx context.Context) (position int64, err error) {
			if err := r.fetchShareStarts(ctx, starts); err != nil {
				return 0, err
			}
			var behind []string
			for _, read := range reads {
				start := starts[read.partition]
				position += min(start, read.end)
				if start < read.end {
					// Kafka reports a start offset only once a later acknowledgement has stored it.
					producer.TryProduce(ctx, read.newRecord(endID), nil)
					behind = append(behind, fmt.Sprintf("offset %d of %s, which ends at %d", start, read.name, read.end))
				}
			}
			if len(behind) > 0 {
				err = fmt.Errorf("the share group is at %s", strings.Join(behind, "; "))
			}
			return position, err
		})
	}, kgo.DisableIdempotentWrite())
	if err != nil {
		r.addStall(ctx, ShareGroups, err)
	}

	var passed []storedRecord
	for _, read := range reads {
		if starts[read.partition] >= read.end {
			passed = append(passed, read.committed...)
		}
	}
	var unknown int
	r.update(func(h *linearizability.History, now int64) {
		unknown = addDrained(h.Shares, passed, r.share.lostResponses, now)
	})
	if unknown > 0 {
		r.addDoubt("the share group has skipped %d records, whose delivery attempts may have gone to lost responses", unknown)
	}
}

// fetchShareStarts raises the start offsets to those that the share group has now.
func (r *Recorder) fetchShareStarts(ctx context.Context, starts map[*partition]int64) error {
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	request.Groups = []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: r.name(ShareGroups)}}
	response, err := request.RequestWith(ctx, r.admin)
	if err != nil {
		return err
	}
	for _, group := range response.Groups {
		for _, topic := range group.Topics {
			for _, described := range topic.Partitions {
				p := r.findPartition(topic.Topic, described.Partition)
				starts[p] = max(starts[p], described.StartOffset)
			}
		}
	}
	return nil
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
