package stress

import (
	"cmp"
	"slices"
	"time"

	"barnabas/linearizability"
)

// span is a time of the run, in seconds since its start.
type span struct {
	From float64 `json:"from_seconds"`
	To   float64 `json:"to_seconds"`
}

// outage is a time in which a partition of the producers had a write pending, and acknowledged none.
type outage struct {
	span
	Partition string `json:"partition"`
}

const minOutageSeconds = 1

func seconds(nanoseconds int64) float64 { return time.Duration(nanoseconds).Seconds() }

func outagesOf(h *linearizability.History, end float64) (outages []outage) {
	sends := make([][]span, len(h.Partitions))
	for _, o := range h.Operations {
		if o.Outcome == linearizability.Failed { // a rejection does not end an outage
			o.Return = linearizability.Never
		}
		if o.Kind == linearizability.Send {
			sends[o.Partition] = append(sends[o.Partition], span{seconds(o.Call), min(seconds(o.Return), end)})
		}
	}
	for p, all := range sends {
		for _, s := range stalls(all, end) {
			outages = append(outages, outage{s, h.Partitions[p].Name})
		}
	}
	return outages
}

// stalls returns the outages of one partition. A send that lasts until the end was not acknowledged,
// and counts as pending only until another one is.
func stalls(sends []span, end float64) (found []span) {
	acks := make([]float64, len(sends))
	for i, s := range sends {
		acks[i] = s.To
	}
	slices.Sort(acks)
	slices.SortFunc(sends, func(a, b span) int { return cmp.Compare(a.From, b.From) })
	var previous, pendingUntil float64
	for _, ack := range acks {
		from := ack
		if pendingUntil > previous {
			from = previous
		}
		for ; len(sends) > 0 && sends[0].From < ack; sends = sends[1:] {
			from = min(from, sends[0].From)
			if sends[0].To < end {
				pendingUntil = max(pendingUntil, sends[0].To)
			}
		}
		if ack-from >= minOutageSeconds {
			found = append(found, span{from, ack})
		}
		previous = ack
	}
	return found
}

// mergeSpans returns the union of the spans, in order.
func mergeSpans(spans []span) []span {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.From, b.From) })
	merged := []span{}
	for _, s := range spans {
		if n := len(merged); n > 0 && s.From <= merged[n-1].To {
			merged[n-1].To = max(merged[n-1].To, s.To)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// latencyBucket has the latencies, in seconds, of the acknowledged sends that began around a time.
type latencyBucket struct{ at, median, highest float64 }

const latencyBuckets = 240

func latenciesOf(h *linearizability.History, end float64) (buckets []latencyBucket) {
	var samples [latencyBuckets][]float64
	width := end / latencyBuckets
	for _, o := range h.Operations {
		if o.Kind == linearizability.Send && o.Outcome == linearizability.OK {
			i := min(int(seconds(o.Call)/width), latencyBuckets-1)
			samples[i] = append(samples[i], seconds(o.Return-o.Call))
		}
	}
	for i, all := range samples {
		if len(all) > 0 {
			slices.Sort(all)
			buckets = append(buckets, latencyBucket{(float64(i) + 0.5) * width, all[len(all)/2], all[len(all)-1]})
		}
	}
	return buckets
}
