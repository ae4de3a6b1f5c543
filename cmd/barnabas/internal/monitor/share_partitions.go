package monitor

import (
	"context"
	"encoding/json"
	"net/http"

	"barnabas/core/api"
)

// SharePartition is what a share group knows of a partition, as /queues tells it: an object a line.
type SharePartition struct {
	Group              string       `json:"group"`
	Topic              string       `json:"topic"`
	Partition          int32        `json:"partition"`
	StartOffset        int64        `json:"start"`  // the first record that is not done
	EndOffset          int64        `json:"end"`    // of what was given out
	Open               int64        `json:"open"`   // records between them that are not done
	Acquired           int64        `json:"locked"` // … of which members have so many
	DeliveryCountLimit int16        `json:"tries_max"`
	Stuck              []StuckRange `json:"stuck,omitempty"`
}

// StuckRange is records that a member has had for long, or that came back.
type StuckRange struct {
	FirstOffset    int64   `json:"first_offset"`
	LastOffset     int64   `json:"last_offset"`
	DeliveryCount  int16   `json:"tries"`
	Member         string  `json:"member,omitempty"` // who has them, or had them last
	Host           string  `json:"host,omitempty"`
	HeldSeconds    float64 `json:"held_seconds,omitempty"` // by that member
	Renewals       int     `json:"renewed,omitempty"`      // the lock, so often
	RetryInSeconds float64 `json:"next_seconds,omitempty"` // until the next try
	Reason         string  `json:"why,omitempty"`          // they came back last
}

func newSharePartition(q *api.SharePartitionStats) SharePartition {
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

// serveSharePartitions tells what share groups know of the partitions that the broker leads.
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
			_ = lines.Encode(newSharePartition(&m.ByQueue[i]))
		}
	}
}
