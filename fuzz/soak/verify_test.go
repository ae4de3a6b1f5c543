//go:build unix

package main

import (
	"slices"
	"strings"
	"testing"
)

// legalRound has an idempotent producer 0, whose last record was stored without an acknowledgement,
// and a transactional producer 1 with a committed transaction (records 0 and 1), an aborted one
// (2), and one in doubt (3 and 4) that did commit.
func legalRound() (history, views) {
	h := history{{}, {}}
	var v views
	produce := func(producer uint32, partition int, transaction int32, offset int64, visible bool) {
		o := observation{offset, recordID{producer, h[producer].send(partition, transaction)}}
		h[producer].acknowledge(o.id.sequence, offset, 100)
		v.uncommitted[partition] = append(v.uncommitted[partition], o)
		if visible {
			v.committed[partition] = append(v.committed[partition], o)
			v.live[partition] = append(v.live[partition], o)
		}
	}
	for offset := range int64(3) {
		produce(0, 0, noTransaction, offset, true)
	}
	h[0].records[2].acknowledged = false

	h[1].setOutcome(h[1].begin(), committed)
	produce(1, 1, 0, 0, true)
	produce(1, 2, 0, 0, true)
	produce(1, 1, h[1].begin(), 2, false)
	h[1].setOutcome(h[1].begin(), inDoubt)
	produce(1, 1, 2, 4, true)
	produce(1, 2, 2, 2, true)
	return h, v
}

func (v *view) remove(ids ...recordID) {
	for p := range v {
		v[p] = slices.DeleteFunc(v[p], func(o observation) bool { return slices.Contains(ids, o.id) })
	}
}

func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
		t.Errorf("error: got %v, want %q", err, want)
	}
}

func TestVerifyFindsAnomaliesInEveryView(t *testing.T) {
	cases := []struct {
		name, want        string
		readCommittedOnly bool
		corrupt           func(v *view)
	}{
		{"lost record", "lost: record 1 of producer 0", false, func(v *view) { v.remove(recordID{0, 1}) }},
		{"empty partition", "lost: record 0 of producer 0", false, func(v *view) { v[0] = nil }},
		{"lost part of a commit", "lost: record 1 of producer 1", false, func(v *view) { v.remove(recordID{1, 1}) }},
		{"duplicate", "duplicate", false, func(v *view) { v[0] = append(v[0], observation{3, recordID{0, 2}}) }},
		{"moved", "moved: acknowledged at offset 1", false, func(v *view) { v[0][1].offset, v[0][2].offset = 2, 3 }},
		{"reordered", "reordered", false, func(v *view) { v[0][0].id, v[0][1].id = recordID{0, 2}, recordID{0, 1} }},
		{"offset reused", "offsets do not increase", false, func(v *view) { v[0][2].offset = 1 }},
		{"wrong partition", "wrong partition", false, func(v *view) { v[0], v[3] = nil, v[0] }},
		{"unknown sequence", "never produced", false, func(v *view) { v[0][2].id.sequence = 3 }},
		{"unknown producer", "never produced", false, func(v *view) { v[0][2].id.producer = 2 }},
		{"aborted record", "aborted read", true, func(v *view) {
			v[1] = slices.Insert(v[1], 1, observation{2, recordID{1, 2}})
		}},
		{"first half of a transaction", "torn transaction", true, func(v *view) { v.remove(recordID{1, 4}) }},
		{"second half of a transaction", "torn transaction", true, func(v *view) { v.remove(recordID{1, 3}) }},
	}
	for _, c := range cases {
		for i, name := range []string{"read_uncommitted after", "read_committed after", "read_committed during"} {
			if i == 0 && c.readCommittedOnly {
				continue
			}
			t.Run(c.name+"/"+name, func(t *testing.T) {
				h, v := legalRound()
				c.corrupt([]*view{&v.uncommitted, &v.committed, &v.live}[i])
				err := verify(h, v)
				checkError(t, err, name)
				checkError(t, err, c.want)
			})
		}
	}
}

func TestVerifyComparesViews(t *testing.T) {
	transactionInDoubt, unacknowledged := []recordID{{1, 3}, {1, 4}}, recordID{0, 2}
	cases := []struct {
		name, want string
		change     func(v *views)
	}{
		{"legal", "", func(*views) {}},
		{"transaction in doubt aborted", "", func(v *views) {
			v.committed.remove(transactionInDoubt...)
			v.live.remove(transactionInDoubt...)
		}},
		{"unacknowledged record not stored", "", func(v *views) {
			v.uncommitted.remove(unacknowledged)
			v.committed.remove(unacknowledged)
			v.live.remove(unacknowledged)
		}},
		{"commit undone", "and not after them", func(v *views) { v.committed.remove(transactionInDoubt...) }},
		{"commit skipped", "and not during them", func(v *views) { v.live.remove(transactionInDoubt...) }},
		{"unacknowledged record moved", "and not after them", func(v *views) { v.committed[0][2].offset++ }},
		{"aborted record lost", "lost: record 2 of producer 1", func(v *views) { v.uncommitted.remove(recordID{1, 2}) }},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			h, v := legalRound()
			c.change(&v)
			checkError(t, verify(h, v), c.want)
		})
	}
}
