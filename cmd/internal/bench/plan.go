package bench

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Mode selects what is measured.
type Mode string

// The benchmark modes.
const (
	Produce  Mode = "produce"
	EndToEnd Mode = "e2e"
	Consume  Mode = "consume"
)

// Plan holds the parameters of a run.
type Plan struct {
	Mode         Mode
	Topic        string // must exist and be empty
	Partitions   int
	RecordBytes  int  // value size, at least 8
	Compressible bool // use text values instead of random ones
	Producers    int
	Consumers    int
	Outstanding  int     // maximum unacknowledged records per producer
	Rate         float64 // records per second over all producers; 0 for unlimited
	Duration     time.Duration
	Warmup       time.Duration
	PrefillBytes int64     // value bytes to write before consuming
	ShareGroup   string    // consume through this share group; "" to divide the partitions
	Prepared     *Prepared // nil to encode and decode records as an ordinary client does; not for e2e
	// Stop, when closed, ends the schedule of producers without Prepared early. Records that were
	// sent are still awaited, so that their latency counts.
	Stop <-chan struct{}
	// NewProducer and NewConsumer create a client with these options added to the caller's.
	NewProducer, NewConsumer func(...kgo.Opt) (*kgo.Client, error)
	// Progress is called periodically with the number of records done and the current activity.
	Progress func(records int64, what string)
	// OnWindowStart and OnWindowEnd are called at the bounds of the measurement window.
	OnWindowStart, OnWindowEnd func()
}

// Result holds the measurements of a run.
type Result struct {
	Records    int64 // acknowledged or read within the measurement window
	Bytes      int64 // value bytes of those records
	Window     time.Duration
	Errors     int64 // records due in the measurement window that were not acknowledged, or not read
	FirstError error
	Latency    *hdrhistogram.Histogram // in microseconds; nil in consume mode
}

// newHistogram tracks latencies from 1 µs to one hour with three significant digits.
func newHistogram() *hdrhistogram.Histogram {
	return hdrhistogram.New(1, int64(time.Hour/time.Microsecond), 3)
}

func observe(h *hdrhistogram.Histogram, d time.Duration, records int64) {
	_ = h.RecordValues(min(max(d.Microseconds(), 1), h.HighestTrackableValue()), records) // clamped, so it cannot fail
}

// drainTimeout bounds the wait for outstanding records after the measurement window.
const drainTimeout = 30 * time.Second

// Run executes the plan. It fails if a client cannot be created or ctx ends.
func Run(ctx context.Context, p Plan) (Result, error) {
	if p.Mode == Consume {
		return p.consume(ctx)
	}
	return p.produce(ctx)
}

// window holds the start of the run and the measurement interval [from, to).
type window struct{ start, from, to time.Time }

func (p *Plan) newWindow() window {
	start := time.Now()
	return window{start, start.Add(p.Warmup), start.Add(p.Warmup + p.Duration)}
}

func (w window) contains(t time.Time) bool { return !t.Before(w.from) && t.Before(w.to) }

// generatePayloads returns the values to send in rotation. They differ, so that deduplication or
// compression cannot collapse them.
func (p *Plan) generatePayloads() [][]byte {
	const count = 64
	random := rand.New(rand.NewPCG(1, 2))
	all := make([][]byte, count)
	for i := range all {
		value := make([]byte, p.RecordBytes)
		for k := range value {
			if p.Compressible {
				value[k] = "the messenger walks on and on "[(k+i)%30]
			} else {
				value[k] = byte(random.Uint32())
			}
		}
		all[i] = value
	}
	return all
}

// withDueTime returns a copy of value that starts with the due time, from which consumers compute
// latency.
func withDueTime(value []byte, due time.Time) []byte {
	stamped := append([]byte(nil), value...)
	binary.BigEndian.PutUint64(stamped, uint64(due.UnixNano()))
	return stamped
}

func dueTimeOf(value []byte) time.Time { return time.Unix(0, int64(binary.BigEndian.Uint64(value))) }
