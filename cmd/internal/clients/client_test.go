package clients

import (
	"slices"
	"strings"
	"testing"

	"barnabas/core/protocol"
)

func entry(broker int32, address, clientID, version string, bytesIn int64, uses ...protocol.ClientUse) Entry {
	counts := protocol.ClientCounts{BytesIn: bytesIn}
	return Entry{protocol.ClientEntry{
		Address: address, User: "alice", ClientId: clientID, Software: "library", SoftwareVersion: version, Connections: 1,
		AgeMs: 60_000, RecentMs: 20_000, Total: counts, Recent: counts, Uses: uses,
	}, broker}
}

func sampleEntries() []Entry {
	return []Entry{
		entry(1, "192.0.2.1:1", "quiet", "2.9.0", 100, protocol.ClientUse{Kind: 1, Name: "orders"}),
		entry(2, "192.0.2.1:2", "quiet", "2.9.0", 0, protocol.ClientUse{Kind: 2, Name: "billing"}),
		entry(1, "192.0.2.2:1", "noisy", "2.10.0", 2000, protocol.ClientUse{Name: "clicks", Bytes: 1}),
		entry(2, "192.0.2.2:2", "noisy", "2.10.0", 2000, protocol.ClientUse{Name: "clicks", Bytes: 2}),
	}
}

func TestClientsAreSelectedAndSorted(t *testing.T) {
	for _, c := range []struct {
		filter Filter
		key    string
		want   []string
	}{
		{Filter{}, "bytes", []string{"noisy", "quiet"}},
		{Filter{User: "User:alice"}, "version", []string{"quiet", "noisy"}},
		{Filter{Topic: "orders", Group: "billing"}, "bytes", []string{"quiet"}}, // on different brokers
		{Filter{Text: "Library 2.10"}, "name", []string{"noisy"}},
		{Filter{Text: "library/2.9.0"}, "name", []string{"quiet"}},
		{Filter{User: "bob"}, "name", nil},
	} {
		all := c.filter.Apply(Combine(sampleEntries(), false))
		Sort(all, c.key)
		var got []string
		for _, client := range all {
			got = append(got, client.ClientID)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v by %s: got %v, want %v", c.filter, c.key, got, c.want)
		}
	}
}

func TestConnectionsAddUp(t *testing.T) {
	c := Combine(sampleEntries(), false)[1]
	if c.Connections != 2 || c.PerSecond.BytesIn != 200 || !slices.Equal(c.Writes, []Use{{Name: "clicks", Bytes: 3}}) {
		t.Errorf("got %+v, want 2 connections, 200 bytes per second, and 3 bytes for clicks", c)
	}
	if got := len(Combine(sampleEntries(), true)); got != 4 {
		t.Errorf("rows by connection: got %d, want 4", got)
	}
}

func TestNamesStayText(t *testing.T) {
	const name = "a\tb\n\x1b[2J"
	table := format(Combine([]Entry{entry(1, "192.0.2.1:1", name, name, 0, protocol.ClientUse{Kind: 2, Name: name})}, false), false)
	if strings.Count(table, "\n") != 2 || strings.ContainsAny(table, "\t\x1b") {
		t.Errorf("got %q, want a header and one line without control characters", table)
	}
}
