package console

import (
	"math"
	"time"
)

// throughput is a sample of all high watermarks, and their growth since the previous sample.
type throughput struct {
	counters
	rates    map[string]float64 // records per second by topic
	total    *float64           // of the topics that are not internal; nil if unknown
	warnings warnings
}

// counters are values that grow with each partition's log.
type counters struct {
	at     time.Time
	values offsets
}

// maxRateGap is the longest time between two samples from which a rate is computed.
const maxRateGap = 3 * time.Minute

// ratesSince returns each topic's growth per second. A partition counts only if both samples have
// it, so that a failover does not appear as a burst.
func (now counters) ratesSince(before counters) map[string]float64 {
	rates := make(map[string]float64)
	elapsed := now.at.Sub(before.at)
	if elapsed <= 0 || elapsed > maxRateGap {
		return rates
	}
	for id, value := range now.values {
		if old, found := before.values[id]; found {
			rates[id.topic] += float64(max(value-old, 0))
		}
	}
	for name, growth := range rates {
		rates[name] = math.Round(100*growth/elapsed.Seconds()) / 100
	}
	return rates
}

// offsetsPace is the number of partitions whose offsets are requested per interval.
const offsetsPace = 700

func (c *console) loadThroughput(previous *throughput) (*throughput, time.Duration) {
	t := c.topology.get()
	ids := make([]partitionID, 0, t.partitions)
	for _, x := range t.topics {
		ids = append(ids, x.partitionIDs()...)
	}
	s := &throughput{}
	s.counters = counters{values: c.listOffsets(t, ids, highWatermark, &s.warnings), at: time.Now()}
	if previous == nil || s.at.Sub(previous.at) > maxRateGap {
		return s, c.interval // a rate needs a second sample
	}
	s.rates = s.ratesSince(previous.counters)
	total := 0.0
	for _, x := range t.topics {
		if rate, found := s.rates[x.name]; found {
			c.rateHistory.add(x.name, s.at, rate, false)
			if !x.isInternal {
				total += rate
			}
		}
	}
	if t.err == nil {
		s.total = &total
		c.rateHistory.add("", s.at, total, true)
	}
	return s, c.pace(len(ids)+len(t.topics), offsetsPace)
}
