package console

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"barnabas/cmd/internal/batches"
)

// A search is a sequence of short requests, each of which continues at the cursor of the previous
// one. The server keeps no state, so a page cancels a search by not continuing it.
const (
	searchSlice      = 400 * time.Millisecond
	searchFetchBytes = 1 << 20
)

type searchView struct {
	Records []recordView `json:"records"` // at most pageRecords matches
	Cursor  string       `json:"cursor"`  // "" when the search is complete
	Scanned int64        `json:"scanned"` // records that this request has read
	Done    int64        `json:"done"`    // offsets before the cursor
	Total   int64        `json:"total"`
	// HasField means that a record that this request has read has the query's field or header, whatever
	// its value. Without one, a search of JSON finds nothing for another reason than its text.
	HasField bool `json:"has_field"`
}

// searchCursor is the range that remains of a partition. Partitions are searched in order, each up
// to the end that it had when its turn came.
type searchCursor struct {
	partition int32
	next, end int64
}

const searchCursorFormat = "%d:%d:%d"

// searcher runs one request of a search.
type searcher struct {
	*browser
	searchView
	matcher  *matcher
	ctx      context.Context
	sliceEnd time.Time
}

// searchView continues a search. The query has the parameters name, partition, committed, logical,
// context and from of recordsView, those of newMatcher, and cursor.
func (c *console) searchView(r *http.Request) (view, error) {
	t, query := c.topology.get(), r.URL.Query()
	if t.err != nil {
		return view{}, t.err
	}
	_, ids, err := c.selectPartitions(t, query)
	if err != nil {
		return view{}, err
	}
	s := &searcher{browser: c.newBrowser(t, query), ctx: r.Context()}
	if s.matcher, err = newMatcher(query); err != nil {
		return view{}, err
	}
	cursor := searchCursor{partition: -1}
	if text := query.Get("cursor"); text != "" {
		if _, err := fmt.Sscanf(text, searchCursorFormat, &cursor.partition, &cursor.next, &cursor.end); err != nil {
			return view{}, badRequestf("invalid cursor %q; want PARTITION:OFFSET:END", text)
		}
	}
	if err := s.seek(ids, query); err != nil {
		return view{}, err
	}
	s.run(cursor)
	s.HasField = s.matcher.hasSeenField
	return view{data: s.searchView, warnings: s.warnings}, nil
}

func (s *searcher) run(cursor searchCursor) {
	s.console.browsing.Lock()
	defer s.console.browsing.Unlock()
	s.sliceEnd = time.Now().Add(searchSlice)
	hasAdvanced := false
	for _, p := range s.windows {
		switch {
		case p.id.index < cursor.partition:
			p.low = p.high
		case p.id.index == cursor.partition:
			p.high = max(min(cursor.end, p.high), p.floor)
			p.low = min(max(cursor.next, p.low), p.high)
		}
		for s.Cursor == "" && p.low < p.high {
			if hasAdvanced && s.shouldYield() {
				s.Cursor = fmt.Sprintf(searchCursorFormat, p.id.index, p.low, p.high)
			} else if err := s.scanFetch(p); err != nil {
				s.warnings.addf("%v was not searched from offset %d on: %v", p.id, p.low, err)
				p.low = p.high
			}
			hasAdvanced = true
		}
		s.Done, s.Total = s.Done+p.low-p.floor, s.Total+p.high-p.floor
	}
	s.resolveOutcomes(s.windows[0].id.topic, s.Records)
}

func (s *searcher) shouldYield() bool {
	return len(s.Records) >= pageRecords || s.ctx.Err() != nil || time.Now().After(s.sliceEnd)
}

// scanFetch searches the records of one fetch, and advances the window by at least one offset.
func (s *searcher) scanFetch(p *window) error {
	f, err := s.fetchToShow(p.id, p.low, searchFetchBytes)
	if err != nil {
		return err
	}
	first := s.Scanned
	next, err := f.Scan(time.Now().Add(browseTimeout), func(r *batches.Record) bool {
		if r.Offset >= p.high || s.Scanned > first && s.shouldYield() {
			return false
		}
		s.Scanned++
		s.examine(p.id, r, f.isUnstable)
		return true
	})
	if p.low = min(next, p.high); err == nil && next == f.Offset {
		return errors.New("the leader returned no records")
	}
	return err
}

func (s *searcher) examine(id partitionID, r *batches.Record, isUnstable bool) {
	isMatch, record, limit := false, &s.record, s.console.limits.searchedBytes
	record.read(r, limit, func(key, value []byte) { isMatch = isMatch || s.matcher.matchesHeader(key, value) })
	if max(record.key.size, record.value.size) > limit {
		s.warnings.addf("only the first %d MiB of a key or value are searched, and %v has larger ones", limit>>20, id)
	}
	s.decodeRecord(id.topic)
	if record.value.decodeErr != nil && !s.isRegistryDown {
		s.warnings.add("some values name a schema but could not be decoded, so their stored bytes were searched")
	}
	if s.console.options.Registry == nil && s.matcher.readsValues() && record.needsSchema() {
		s.warnings.add("some values seem to name a schema, but the console has no schema registry, so their stored bytes were searched")
	}
	isValueMatch, excerpt := s.matcher.matchesValue(&record.value)
	isMatch = isMatch || isValueMatch || s.matcher.matchesKey(&record.key) || s.matchesAsDeclared(id.topic)
	if r.IsValid() && isMatch {
		v := record.view(id.index, r, isUnstable, s.console.limits.shownBytes)
		v.Excerpt = excerpt
		s.Records = append(s.Records, v)
	}
}

// matchesAsDeclared searches the record once more, in the other spelling that its schema allows.
func (s *searcher) matchesAsDeclared(topic string) bool {
	m, key, value := s.matcher, s.record.key, s.record.value
	hasPath := m.scope == inJSON && m.name != ""
	mayBeName := bytes.ContainsRune(m.text, '_') // Protobuf's JSON names drop the underscores
	if value.decoded.Type == "AVRO" && hasPath || value.decoded.Type == "PROTOBUF" && (hasPath || mayBeName) {
		s.decode(&value, topic+"-value", s.record.valueSchema, true)
		if isMatch, _ := m.matchesValue(&value); isMatch {
			return true
		}
	}
	if key.decoded.Type != "PROTOBUF" || !mayBeName {
		return false
	}
	s.decode(&key, topic+"-key", s.record.keySchema, true)
	return m.matchesKey(&key)
}

// needsSchema reports whether the value names a schema, and is not JSON, which is readable without it.
func (b *recordBuffer) needsSchema() bool {
	data := withoutSchemaID(b.value.data)
	return (len(data) < len(b.value.data) || len(b.valueSchema) > 0) && !json.Valid(data)
}
