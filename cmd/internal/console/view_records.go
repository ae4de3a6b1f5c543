package console

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// recordsView is a page of records. Older and Newer are the cursors of its two edges: an offset for
// each partition, as in "0:17,1:4".
type recordsView struct {
	Records    []recordView `json:"records"`  // oldest first
	TopicID    string       `json:"topic_id"` // changes if the topic is deleted and created again
	Partitions int          `json:"partitions"`
	Older      string       `json:"older"`
	Newer      string       `json:"newer"`
	HasOlder   bool         `json:"has_older"`
	HasNewer   bool         `json:"has_newer"`
	Skipped    int64        `json:"skipped"` // offsets that a live tail passed over to keep up
}

// maxBrowsedPartitions bounds the partitions that one page merges.
const maxBrowsedPartitions = 100

// recordsView returns the newest records of a topic. The query may have:
//
//	partition=N     only this partition
//	committed=true  read as a read_committed consumer does
//	logical=text    decode decimals, dates, times and UUIDs as people write them
//	context=NAME    take the schemas from this context of the registry
//	from=POSITION   the first records from a position, in the syntax of "consume --offset"
//	after=CURSOR    the first records from the cursor
//	before=CURSOR   the last records before the cursor
//	tail=CURSOR     the newest records from the cursor
func (c *console) recordsView(t *topology, query url.Values) (view, error) {
	x, ids, err := c.selectPartitions(t, query)
	if err != nil {
		return view{}, err
	}
	var w warnings
	if len(ids) > maxBrowsedPartitions {
		w.addf("only partitions 0 to %d are shown together; select a partition to see another", maxBrowsedPartitions-1)
		ids = ids[:maxBrowsedPartitions]
	}
	b := c.newBrowser(t, query)
	b.warnings = w
	if err := b.seek(ids, query); err != nil {
		return view{}, err
	}
	v := recordsView{TopicID: hex.EncodeToString(x.id[:]), Partitions: len(x.partitions)}
	if v.Records, err = b.read(); err != nil {
		return view{}, err
	}
	var older, newer []string
	for _, p := range b.windows {
		older, newer = append(older, fmt.Sprintf("%d:%d", p.id.index, p.low)), append(newer, fmt.Sprintf("%d:%d", p.id.index, p.high))
		v.HasOlder, v.HasNewer = v.HasOlder || p.low > p.start, v.HasNewer || p.high < p.end
		if query.Has("tail") {
			v.Skipped += max(p.low-p.floor, 0)
		}
	}
	v.Older, v.Newer = strings.Join(older, ","), strings.Join(newer, ",")
	return view{v, b.warnings, c.pace(len(v.Records), pageRecords/2)}, nil
}

// selectPartitions returns the topic and the partitions that a query names.
func (c *console) selectPartitions(t *topology, query url.Values) (*topic, []partitionID, error) {
	x, err := c.requireTopic(t, query.Get("name"))
	if err != nil {
		return nil, nil, err
	}
	ids := x.partitionIDs()
	if word := query.Get("partition"); word != "" {
		n, err := cli.ParseID(word)
		if err != nil || int(n) >= len(ids) {
			return nil, nil, badRequestf("topic %s has no partition %s; its partitions are 0 to %d", x.name, word, len(ids)-1)
		}
		ids = ids[n : n+1]
	}
	return x, ids, nil
}

// seek sets the window of each partition to all the offsets that the query allows.
func (b *browser) seek(ids []partitionID, query url.Values) error {
	cursor, err := parseCursor(query.Get("after") + query.Get("before") + query.Get("tail"))
	if err != nil {
		return err
	}
	list := func(q offsetQuery) offsets { return b.console.listOffsets(b.topology, ids, q, &b.warnings) }
	starts, limit := list(logStart), highWatermark
	if b.isReadCommitted {
		limit = lastStableOffset
	}
	ends := list(limit)
	var from client.Position
	var timed offsets
	if word := query.Get("from"); word != "" {
		if from, err = client.ParsePosition(word); err != nil {
			return badRequestf("%s", strings.ReplaceAll(err.Error(), "--offset", "position"))
		}
		switch from.Kind {
		case client.AtTime:
			timed = list(offsetQuery{from.Value, limit.isolation})
		case client.BeforeEnd:
			b.lastRecords = from.Value
		}
	}
	b.isForward = query.Has("from") || query.Has("after")
	for _, id := range ids {
		p := &window{id: id, start: starts.get(id), end: ends.get(id)}
		at, hasCursor := cursor[id.index]
		if p.start < 0 || p.end < 0 {
			b.warnings.addf("%v is unavailable, so its records are missing", id)
			if !hasCursor {
				continue
			}
			p.start, p.end = at, at // keeps its place in the cursor
		}
		p.low, p.high = p.start, p.end
		switch {
		case query.Has("from"):
			first := timed.get(id)
			if first < 0 { // no record is that new
				first = p.end
			}
			p.low = min(max(from.Resolve(p.start, p.end, first), p.start), p.end)
		case hasCursor && query.Has("before"):
			p.high = min(max(at, p.start), p.end)
		case hasCursor:
			p.low = min(max(at, p.start), p.end)
		}
		p.floor = p.low
		b.windows = append(b.windows, p)
	}
	if len(b.windows) == 0 {
		return errors.New(strings.Join(b.warnings, "; "))
	}
	return nil
}

func parseCursor(text string) (map[int32]int64, error) {
	cursor := make(map[int32]int64)
	for entry := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		var index int32
		var offset int64
		if _, err := fmt.Sscanf(entry, "%d:%d", &index, &offset); err != nil {
			return nil, badRequestf("invalid cursor entry %q; want PARTITION:OFFSET", entry)
		}
		cursor[index] = offset
	}
	return cursor, nil
}
