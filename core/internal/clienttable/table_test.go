package clienttable

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

func newTable() *Table {
	return &Table{HasTopic: func(name string) bool { return !strings.HasPrefix(name, "deleted") }}
}

func (t *Table) rows(now task.Instant) (rows []protocol.ClientEntry) {
	for _, e := range t.Entries(now) {
		row, _ := e.Describe(now)
		rows = append(rows, row)
	}
	return rows
}

func (t *Table) openAs(clientID string, now task.Instant) *Entry {
	e := t.Open("host:1", now)
	SetName(&e.ClientID, clientID)
	return e
}

func TestCountsSurviveReconnections(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		table, now := newTable(), task.Instant(0)
		e := table.openAs("a", now)
		var sentAt []task.Instant
		for range rapid.IntRange(1, 20).Draw(t, "requests") {
			now = now.Add(time.Duration(rapid.IntRange(0, 40_000).Draw(t, "pause")) * time.Millisecond)
			if rapid.Bool().Draw(t, "reconnects") {
				e.Close(now)
				e = table.openAs("a", now)
			}
			e.Count(now, protocol.ClientCounts{Requests: 1})
			e.Use(now, Writes, "orders", 10)
			sentAt = append(sentAt, now)
		}
		rows := table.rows(now)
		var total, recent, bytes, wantRecent int64
		for _, row := range rows {
			total, recent = total+row.Total.Requests, recent+row.Recent.Requests
			for _, u := range row.Uses {
				bytes += u.Bytes
			}
		}
		span := time.Duration(rows[0].RecentMs) * time.Millisecond
		for _, at := range sentAt {
			if now.Sub(at) <= span {
				wantRecent++
			}
		}
		if want := int64(len(sentAt)); len(rows) > 2 || total != want || bytes != 10*want || recent != wantRecent {
			t.Fatalf("got %+v, want %d requests, %d of them recent", rows, want, wantRecent)
		}
		if span < rateWindow || span > 2*rateWindow {
			t.Fatalf("the recent counts cover %v", span)
		}
	})
}

func TestClosedEntriesExpire(t *testing.T) {
	table := newTable()
	table.openAs("a", 0).Close(0)
	if rows := table.rows(task.Instant(Retention)); len(rows) != 1 || !rows[0].IsClosed {
		t.Errorf("at the end of the retention: got %+v, want one closed entry", rows)
	}
	if rows := table.rows(task.Instant(Retention + 1)); len(rows) != 0 {
		t.Errorf("after the retention: got %+v, want none", rows)
	}
}

func TestTableIsBounded(t *testing.T) {
	table := newTable()
	for i := range maxClosed + 1 {
		e := table.openAs(strconv.Itoa(i), 0)
		e.Use(0, Reads, "orders", 0)
		e.Close(0)
	}
	if rows := table.rows(0); len(rows) != maxClosed || rows[0].ClientId != "1" {
		t.Fatalf("closed entries: got %d from %q on, want %d from 1 on", len(rows), rows[0].ClientId, maxClosed)
	}
	for range maxUses/maxUsesPerEntry + 1 {
		e := table.openAs(strings.Repeat("x", 2*maxNameBytes), 0)
		for i := range maxUsesPerEntry + 1 {
			e.Use(0, MemberOf, strconv.Itoa(i), 0)
		}
	}
	uses := 0
	for _, row := range table.rows(0) {
		uses += len(row.Uses)
		if !row.OmitsUses || len(row.Uses) > maxUsesPerEntry || len(row.ClientId) != maxNameBytes {
			t.Errorf("an entry has %d uses and a name of %d bytes; omits uses: %t", len(row.Uses), len(row.ClientId), row.OmitsUses)
		}
	}
	if uses != maxUses {
		t.Errorf("uses: got %d, want %d", uses, maxUses)
	}
	for table.Open("host:1", 0) != nil {
	}
	if got := len(table.rows(0)); got != maxOpen {
		t.Errorf("open entries: got %d, want %d", got, maxOpen)
	}
}

func TestDeletedTopicsTakeNoRoom(t *testing.T) {
	table := newTable()
	e := table.openAs("a", 0)
	for i := range maxUsesPerEntry + 1 {
		e.Use(0, Writes, "deleted-"+strconv.Itoa(i), 0)
	}
	e.Use(0, Writes, "orders", 0)
	if row := table.rows(0)[0]; len(row.Uses) != 1 || row.OmitsUses || table.uses != 1 {
		t.Errorf("got %+v with room for %d uses, want only orders", row, table.uses)
	}
}
