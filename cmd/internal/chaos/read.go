package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
	"barnabas/core/record"
	"barnabas/net/registry/serde"
)

// reader takes snapshots of a cluster's topics.
type reader struct {
	*check
	session  *client.Session
	schemas  *serde.Client // may be nil
	onRecord func()        // may be nil
}

// read adds the committed records of the input and output topics to a snapshot.
func (r reader) read(found *snapshot) error {
	// The outputs are delimited first, so that each has its input even while the service runs.
	outputs, err := listStableRanges(r.session, r.outputs)
	if err != nil {
		return err
	}
	inputs, err := listStableRanges(r.session, r.inputs)
	if err != nil {
		return err
	}
	err = r.readSide(&found.input, inputs, func(in *kgo.Record, at position) error {
		if lastHeader(in, redeliveryHeader) != nil {
			return nil
		}
		id, hasID := r.inputID.id(in)
		if !hasID && r.matchesIDs() {
			return fmt.Errorf("has no %v; choose its ID with --match", r.inputID)
		}
		found.addInput(id, in, at)
		return nil
	})
	if err != nil {
		return err
	}
	return r.readSide(&found.output, outputs, func(out *kgo.Record, at position) error {
		id, hasID := r.outputID.id(out)
		if !hasID {
			id = fmt.Sprintf("(no %v)", r.outputID)
		}
		found.addOutput(id, out, at)
		return nil
	})
}

func (r reader) readSide(s *side, ranges []stableRange, add func(*kgo.Record, position) error) error {
	for _, stable := range ranges {
		var invalid error
		hasGaps, err := stable.scan(r.session, func(scanned *batches.Record) bool {
			at := position{stable.topicPartition, scanned.Offset}
			if err := r.readRecord(scanned, at, add); err != nil {
				invalid = fmt.Errorf("the record at %v %w", at, err)
			}
			return invalid == nil
		})
		switch {
		case err != nil || invalid != nil:
			return cmp.Or(err, invalid)
		case stable.Start > 0:
			s.removal = fmt.Sprintf("the first records of topic %s have been deleted", stable.topic)
		case hasGaps:
			s.removal = fmt.Sprintf("topic %s has gaps in its offsets, as compaction leaves them", stable.topic)
		}
		if stable.hasOpenTransaction {
			s.openTransaction = fmt.Sprintf("topic %s has an open transaction", stable.topic)
		}
	}
	return nil
}

func (r reader) readRecord(scanned *batches.Record, at position, add func(*kgo.Record, position) error) error {
	decoded, err := decode(scanned)
	if err == nil && r.schemas != nil {
		err = decodeSchemas(r.session.Ctx, r.schemas, at.topic, decoded)
	}
	if err != nil {
		return err
	}
	if r.onRecord != nil {
		r.onRecord()
	}
	return add(decoded, at)
}

// stableRange is the part of a partition that is below its last stable offset.
type stableRange struct {
	topicPartition
	client.OffsetRange
	hasOpenTransaction bool
}

func listStableRanges(s *client.Session, topics []string) (all []stableRange, err error) {
	if len(topics) == 0 {
		return nil, nil
	}
	selection := client.Selection{Topics: topics, ReadCommitted: true}
	partitions, err := selection.ListPartitions(s)
	if err != nil {
		return nil, err
	}
	// The ends come first, so that a later record is not mistaken for an open transaction.
	ends, err := s.Admin.ListEndOffsets(s.Ctx, topics...)
	if err != nil {
		return nil, err
	}
	ranges, err := selection.ListRanges(s, partitions, func(string, ...any) {})
	if err = cmp.Or(err, ends.Error()); err != nil {
		return nil, err
	}
	for _, topic := range topics {
		for _, partition := range slices.Sorted(maps.Keys(ranges[topic])) {
			stable := ranges[topic][partition]
			end, _ := ends.Lookup(topic, partition)
			all = append(all, stableRange{topicPartition{topic, partition}, stable, stable.End < end.Offset})
		}
	}
	return all, nil
}

// scan visits the committed records until visit returns false. A complete scan reports whether any
// offset has neither a record nor a transaction marker. Unlike cleanup.policy, that shows whether
// compaction has actually removed something. If retention overtakes the scan, Start advances.
func (r *stableRange) scan(s *client.Session, visit func(*batches.Record) bool) (hasGaps bool, err error) {
	fetch, present := s.CommittedFetcher(r.topic, r.partition), int64(0)
	for offset, continues := r.Start, true; offset < r.End && continues; {
		fetched, err := fetch(offset)
		if errors.Is(err, client.ErrOffsetOutOfRange) {
			if start := r.listStart(s); start > offset {
				r.Start, offset, present = start, start, 0
				continue
			}
		}
		if errors.Is(err, client.ErrCannotCount) {
			err = client.BrokerError(kerr.TopicAuthorizationFailed, "")
		}
		if err != nil {
			return false, fmt.Errorf("cannot read %v: %w", r.topicPartition, err)
		}
		fetched.KeepsAborted = true
		present += countMarkers(fetched, r.End)
		offset, err = fetched.Scan(time.Now().Add(client.RetryTimeout), func(scanned *batches.Record) bool {
			if scanned.Offset >= r.End {
				return false
			}
			present++
			continues = scanned.IsAborted || visit(scanned)
			return continues
		})
		if err == nil && continues && offset == fetched.Offset {
			err = fmt.Errorf("the leader returned no complete batch at offset %d", offset)
		}
		if err != nil {
			return false, fmt.Errorf("cannot read %v: %w", r.topicPartition, err)
		}
	}
	return present < r.End-r.Start, nil
}

// listStart returns the partition's log start offset, or -1 if that is unknown.
func (p topicPartition) listStart(s *client.Session) int64 {
	starts, _ := s.Admin.ListStartOffsets(s.Ctx, p.topic) // the error may concern another partition
	if start, found := starts.Lookup(p.topic, p.partition); found && start.Err == nil {
		return start.Offset
	}
	return -1
}

// countMarkers counts the transaction markers between the fetch offset and end.
func countMarkers(fetched batches.Fetched, end int64) (count int64) {
	for rest := fetched.Batches; ; {
		h, err := record.ParseHeader(rest)
		if err != nil {
			return count
		}
		if offset := int64(h.BaseOffset); h.Attributes.IsControl() && fetched.Offset <= offset && offset < end {
			count++
		}
		rest = rest[h.Length:]
	}
}
