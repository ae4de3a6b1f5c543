package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Load is a steady load on the plan's first topic, as "barnabas sim compare" writes it. It replaces the
// plan's clients. Its run measures the cluster: no fault is vetoed, and the only violations are failed
// brokers and records that were lost against the guarantees.
type Load struct {
	From                 time.Duration // the batches are due at random times from here to Plan.Virtual
	Batches              int           // as the application sends them; producers may merge and split them
	Records, RecordBytes int           // of each batch
	Acks                 int16         // -1 or 1
	Producers            int
	Groups               int           // each reads all partitions
	Timeout              time.Duration // of a request
	BacklogAt            time.Duration // when one more consumer begins at the log start; 0 means never

	// By default, each batch has a random key, and so goes to a random partition.
	HasNoKeys     bool // the producers choose the partitions
	HotKeyPercent int  // the share of the batches that have the same key, which belongs to partition 0

	Clients *LoadClients
	Members *LoadMembers
	Faults  []LoadFault

	Zones          int             // controllers, brokers, producers and consumers each take them in turn
	LocalRoundTrip time.Duration   // within a zone
	RoundTrips     []time.Duration // for each pair of zones, in the order 1-2, 1-3, …, 2-3, …
}

const (
	maxLoadBatches        = 2_000_000
	maxLoadClients        = 1000
	maxZones              = 9
	minLoadRecordBytes    = 16 // a value identifies its batch
	defaultLocalRoundTrip = 200 * time.Microsecond
)

func (l *Load) clone() *Load {
	if l == nil {
		return nil
	}
	c := *l
	c.RoundTrips, c.Faults = slices.Clone(l.RoundTrips), slices.Clone(l.Faults)
	if l.Clients != nil {
		c.Clients = new(*l.Clients)
	}
	if l.Members != nil {
		c.Members = new(*l.Members)
	}
	return &c
}

func (w *writer) load(l *Load) {
	if l == nil {
		return
	}
	words := []any{
		"load", "from", l.From, "batches", l.Batches, "of", fmt.Sprintf("%dx%d", l.Records, l.RecordBytes),
		"acks", l.Acks, "producers", l.Producers, "groups", l.Groups, "timeout", l.Timeout,
	}
	if l.BacklogAt != 0 {
		words = append(words, "backlog-at", l.BacklogAt)
	}
	words = append(words, flagWord("no-keys", l.HasNoKeys))
	if l.HotKeyPercent != 0 {
		words = append(words, "hot-key", l.HotKeyPercent)
	}
	w.line(words...)
	words = []any{"zones", l.Zones, "local-rtt", l.LocalRoundTrip, flagWord("rtt", len(l.RoundTrips) > 0)}
	for _, roundTrip := range l.RoundTrips {
		words = append(words, roundTrip)
	}
	w.line(words...)
	w.loadClients(l)
}

func (l *lineScanner) load() *Load {
	load := &Load{Acks: -1, Zones: 1, LocalRoundTrip: defaultLocalRoundTrip}
	l.expect("from")
	load.From = l.duration()
	l.expect("batches")
	load.Batches = int(l.unsigned(maxLoadBatches))
	l.expect("of")
	records, bytes, _ := strings.Cut(l.word(), "x")
	load.Records, load.RecordBytes = int(l.parseUnsigned(records, maxBatchRecords)), int(l.parseUnsigned(bytes, maxValueBytes))
	l.expect("acks")
	if l.oneOf("acks", []string{"-1", "all", "1"}) == "1" {
		load.Acks = 1
	}
	l.expect("producers")
	load.Producers = int(l.unsigned(maxLoadClients))
	l.expect("groups")
	load.Groups = int(l.unsigned(maxLoadClients))
	l.expect("timeout")
	load.Timeout = l.duration()
	if l.accept("backlog-at") {
		load.BacklogAt = l.duration()
	}
	load.HasNoKeys = l.accept("no-keys")
	if !load.HasNoKeys && l.accept("hot-key") {
		load.HotKeyPercent = int(l.unsigned(100))
	}
	switch {
	case min(load.Batches, load.Records, load.Producers) == 0:
		l.failf("a load needs at least one batch, record and producer")
	case load.RecordBytes < minLoadRecordBytes || int64(load.Records)*int64(load.RecordBytes) > maxBatchBytes:
		l.failf("a record needs at least %d bytes, and a batch may have %d", minLoadRecordBytes, maxBatchBytes)
	case load.Timeout < 100*time.Millisecond || load.Timeout > time.Hour:
		l.failf("the timeout must be 100ms to 1h")
	}
	return load
}

func (l *lineScanner) zones(load *Load) {
	load.Zones, load.RoundTrips = int(l.unsigned(maxZones)), nil
	l.expect("local-rtt")
	load.LocalRoundTrip = l.duration()
	if l.accept("rtt") {
		for len(l.words) > 0 {
			load.RoundTrips = append(load.RoundTrips, l.duration())
		}
	}
	if load.Zones == 0 || len(load.RoundTrips) != load.Zones*(load.Zones-1)/2 {
		l.failf("want at least one zone, and after rtt a round-trip time for each pair of zones")
	}
}
