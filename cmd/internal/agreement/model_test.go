package agreement

import (
	"slices"
	"strings"
	"time"

	"barnabas/core/record"
)

// modelLog has one word per offset:
//
//	k=v    a record; "k=" is a tombstone, and "=v" has no key
//	k=v!   an aborted record
//	k=v?   a record of an open transaction
//	.      compacted or lost
//	_      evicted
//	-      deleted
//
// A record's timestamp is its offset.
type modelLog []string

func parseWord(word string) (key, value string, isServed bool) {
	key, value, isRecord := strings.Cut(strings.TrimRight(word, "!?"), "=")
	return key, value, isRecord && !strings.HasSuffix(word, "!")
}

// table returns what a consumer of the whole log ends up with.
func (l modelLog) table() map[string]string {
	table := make(map[string]string)
	for _, word := range l {
		switch key, value, isServed := parseWord(word); {
		case !isServed || key == "":
		case value == "":
			delete(table, key)
		default:
			table[key] = value
		}
	}
	return table
}

// compact is a pass over the whole log that stops at an offset.
func (l modelLog) compact(stop int, dropsTombstones bool) {
	for i, word := range l[:stop] {
		key, value, isServed := parseWord(word)
		isSuperseded := slices.ContainsFunc(l[i+1:], func(later string) bool {
			laterKey, _, isServed := parseWord(later)
			return isServed && laterKey == key
		})
		if !isServed || key == "" || isSuperseded || value == "" && dropsTombstones {
			l[i] = "."
		}
	}
}

// model is a source whose broker IDs are the indexes of its logs.
type model struct {
	logs      []modelLog
	compacted bool
	onRead    func() (offsets int) // may change the logs
	onPause   func()               // likewise; may be nil
	limits    retention
}

// parseLogs parses logs that are separated by "|".
func parseLogs(text string) (logs []modelLog) {
	for words := range strings.SplitSeq(text, "|") {
		logs = append(logs, strings.Fields(words))
	}
	return logs
}

func (m *model) compare(l limits) (compared, skipped int64, err error) {
	c := comparison{limits: l, source: m}
	for i := range m.logs {
		c.brokers = append(c.brokers, int32(i))
	}
	return c.run()
}

func (m *model) isCompacted() (bool, error) { return m.compacted, nil }

func (m *model) retention(int32) (retention, error) { return m.limits, nil }

func (m *model) start(broker int32) (start int64, _ error) {
	for start < int64(len(m.logs[broker])) && m.logs[broker][start] == "-" {
		start++
	}
	return start, nil
}

func (m *model) pause(time.Duration) {
	if m.onPause != nil {
		m.onPause()
	}
}

func (m *model) bounds() (bounds, error) {
	b := bounds{stable: int64(len(m.logs[0])), end: int64(len(m.logs[0]))}
	b.start, _ = m.start(0)
	open, err := m.openTransactions(0)
	for first := range open {
		b.stable = min(b.stable, first)
	}
	return b, err
}

func (m *model) openTransactions(broker int32) (map[int64]int64, error) {
	open := make(map[int64]int64)
	for i, word := range m.logs[broker] {
		if strings.HasSuffix(word, "?") {
			open[int64(i)] = int64(i)
		}
	}
	return open, nil
}

// read returns each record as a transaction, whose producer ID is the offset.
func (m *model) read(broker int32, from int64) (chunk, error) {
	n := m.onRead()
	words, c := m.logs[broker][from:], chunk{end: from}
	if words[0] == "_" || words[0] == "-" {
		return chunk{end: from + 1}, nil
	}
	for _, word := range words[:min(n, len(words))] {
		at := c.end
		c.end++
		if word == "." {
			c.batches = record.AppendEmpty(c.batches, record.Offset(at), record.Offset(c.end), 0)
			continue
		}
		key, value, isServed := parseWord(word)
		b := record.NewBuilder(c.batches, record.TransactionalBatch, 0)
		b.SetProducer(at, 0, 0)
		b.Append(at, append([]byte(nil), key...), append([]byte(nil), value...))
		c.batches = b.Finish(record.Offset(at))
		if !isServed {
			c.aborted = append(c.aborted, abortedTxn{at, at, at})
		}
	}
	return c, nil
}
