package monitor

import (
	"context"
	"encoding/json"
	"net/http"

	"barnabas/core/api"
)

// SharePartition is a share group's state for one partition, and one line of /queues.
type SharePartition struct {
	Group              string       `json:"group"`
	Topic              string       `json:"topic"`
	Partition          int32        `json:"partition"`
	StartOffset        int64        `json:"start"`  // first record that is not yet acknowledged or archived
	EndOffset          int64        `json:"end"`    // offset after the last delivered record
	Open               int64        `json:"open"`   // unfinished records between the two
	Acquired           int64        `json:"locked"` // open records that members hold locks on
	DeliveryCountLimit int16        `json:"tries_max"`
	Stuck              []StuckRange `json:"stuck,omitempty"`
}

// StuckRange is a range of records that a member has held for a long time, or that was returned for
// redelivery.
type StuckRange struct {
	FirstOffset    int64   `json:"first_offset"`
	LastOffset     int64   `json:"last_offset"`
	DeliveryCount  int16   `json:"tries"`
	Member         string  `json:"member,omitempty"` // current or last holder
	Host           string  `json:"host,omitempty"`
	HeldSeconds    float64 `json:"held_seconds,omitempty"` // time since that member acquired them
	Renewals       int     `json:"renewed,omitempty"`      // number of lock renewals
	RetryInSeconds float64 `json:"next_seconds,omitempty"` // time until the next delivery attempt
	Reason         string  `json:"why,omitempty"`          // why the last attempt failed
}

// NewSharePartition converts a broker's snapshot to its JSON form.
func NewSharePartition(q *api.SharePartitionStats) SharePartition {
	one := SharePartition{
		Group: q.Group, Topic: q.Topic, Partition: q.Partition, StartOffset: q.Start, EndOffset: q.End, Open: q.Open, Acquired: q.Locked, DeliveryCountLimit: q.TriesMax,
	}
	for _, s := range q.Stuck {
		row := StuckRange{
			FirstOffset: int64(s.First), LastOffset: int64(s.Last), DeliveryCount: s.Tries, Member: s.Member, Host: s.Host, HeldSeconds: s.Held.Seconds(), Renewals: s.Renewed,
			RetryInSeconds: s.Next.Seconds(),
		}
		if s.Why != 0 {
			row.Reason = s.Why.String()
		}
		one.Stuck = append(one.Stuck, row)
	}
	return one
}

// serveSharePartitions serves /queues for the partitions that this broker leads.
func serveSharePartitions(w http.ResponseWriter, r *http.Request, b Broker) {
	ctx, cancel := context.WithTimeout(r.Context(), scrapeTimeout)
	defer cancel()
	m, err := b.Metrics(ctx)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/jsonl")
	w.Header().Set("Cache-Control", "no-store")
	lines := json.NewEncoder(w)
	for i := range m.ByQueue {
		if group := r.URL.Query().Get("group"); group == "" || group == m.ByQueue[i].Group {
			_ = lines.Encode(NewSharePartition(&m.ByQueue[i]))
		}
	}
}
