package console

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"barnabas/cmd/internal/batches"
)

// outcome is how the transaction of a record has ended. It is "" outside a transaction.
type outcome string

const (
	outcomeCommitted outcome = "committed"
	outcomeAborted   outcome = "aborted"
	outcomePending   outcome = "pending" // the transaction is open
	outcomeUnknown   outcome = "unknown" // its marker has not been reached
)

// outcomeOf returns what a fetch tells about a record. Brokers list aborted transactions only below
// the last stable offset, so resolveOutcomes has to look up the others.
func outcomeOf(r *batches.Record, isUnstable bool) outcome {
	switch {
	case !r.IsTransactional:
		return ""
	case isUnstable:
		return outcomeUnknown
	case r.IsAborted:
		return outcomeAborted
	}
	return outcomeCommitted
}

// markerTimeout bounds the search for markers in one request.
const markerTimeout = 2 * time.Second

// resolveOutcomes looks up the unknown outcomes among a topic's records. The caller holds browsing.
func (b *browser) resolveOutcomes(topic string, records []recordView) {
	unknown := make(map[partitionID][]*recordView)
	var ids []partitionID
	for i := range records {
		if r := &records[i]; r.Outcome == outcomeUnknown {
			id := partitionID{topic, r.Partition}
			unknown[id], ids = append(unknown[id], r), append(ids, id)
		}
	}
	if ids == nil {
		return
	}
	slices.SortFunc(ids, partitionID.compare)
	ids = slices.Compact(ids)
	// An open transaction has no marker, so knowing it saves a read to the end of the log. Without
	// the list, that read gives the same result.
	open := b.console.listOpen(b.topology, ids, new(warnings))
	deadline := time.Now().Add(markerTimeout)
	for _, id := range ids {
		for _, r := range unknown[id] {
			if slices.ContainsFunc(open[id], func(x blocker) bool { return x.Producer == r.Producer && x.Offset <= r.Offset }) {
				r.Outcome = outcomePending
			}
		}
		if err := b.findMarkers(id, unknown[id], deadline); err != nil {
			b.warnings.addf("outcomes of transactions in %v: %v", id, err)
		}
	}
}

// findMarkers reads forward until each record's producer has a marker after the record.
func (b *browser) findMarkers(id partitionID, records []*recordView, deadline time.Time) error {
	slices.SortFunc(records, func(a, b *recordView) int { return cmp.Compare(a.Offset, b.Offset) })
	for next := int64(0); ; {
		records = slices.DeleteFunc(records, func(r *recordView) bool { return r.Outcome != outcomeUnknown })
		if len(records) == 0 || time.Now().After(deadline) {
			return nil
		}
		f, err := b.fetchToShow(id, max(next, records[0].Offset), searchFetchBytes)
		if err != nil {
			return err
		}
		next, err = f.EachMarker(func(producer, offset int64, isCommit bool) {
			for _, r := range records {
				if r.Outcome == outcomeUnknown && r.Producer == producer && r.Offset < offset {
					r.Outcome = outcomeAborted
					if isCommit {
						r.Outcome = outcomeCommitted
					}
				}
			}
		})
		if err == nil && !f.isUnstable {
			err = resolveStable(f, records)
		}
		if err != nil {
			return err
		}
		if next == f.Offset { // the end of the log
			for _, r := range records {
				r.Outcome = outcomePending
			}
		}
	}
}

// resolveStable resolves those of the sorted records that a read_committed fetch has returned, however
// distant their markers are.
func resolveStable(f fetched, records []*recordView) error {
	_, err := f.scan(time.Now().Add(browseTimeout), func(r *batches.Record) bool {
		for ; len(records) > 0 && records[0].Offset <= r.Offset; records = records[1:] {
			if records[0].Offset == r.Offset && records[0].Producer == r.ProducerID {
				records[0].Outcome = outcomeOf(r, false)
			}
		}
		return len(records) > 0
	})
	return err
}

// outcomesView returns the outcomes of the query's records, which have the form
// PARTITION:OFFSET:PRODUCER and are separated by commas.
func (c *console) outcomesView(t *topology, query url.Values) (view, error) {
	x, err := c.requireTopic(t, query.Get("name"))
	if err != nil {
		return view{}, err
	}
	var records []recordView
	for entry := range strings.SplitSeq(query.Get("records"), ",") {
		r := recordView{Outcome: outcomeUnknown}
		_, err := fmt.Sscanf(entry, "%d:%d:%d", &r.Partition, &r.Offset, &r.Producer)
		if err != nil || r.Offset < 0 || t.partition(partitionID{x.name, r.Partition}) == nil {
			return view{}, badRequestf("invalid record %q; want PARTITION:OFFSET:PRODUCER", entry)
		}
		records = append(records, r)
	}
	b := c.newBrowser(t, nil)
	c.browsing.Lock()
	defer c.browsing.Unlock()
	b.resolveOutcomes(x.name, records)
	outcomes := make([]outcome, len(records))
	for i := range records {
		outcomes[i] = records[i].Outcome
	}
	return view{data: map[string]any{"outcomes": outcomes}, warnings: b.warnings}, nil
}
