//go:build linux

package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// maxInFlight is the most requests that an idempotent producer may have in flight.
const maxInFlight = 5

var be = binary.BigEndian

// requestShape describes a produce request. Each batch goes to another partition.
type requestShape struct {
	batches, records, valueBytes int
	isCompressed                 bool
}

// eventText returns JSON that compresses as typical events do.
func eventText(size int) (p []byte) {
	for len(p) < size {
		p = fmt.Appendf(p, `{"user":%d,"event":"view","page":"/item/%d","trace":"%x"}`, rand.IntN(1e6), rand.IntN(500), rand.Uint32())
	}
	return p[:size]
}

func (s requestShape) newBatch() []byte {
	records := make([]kmsg.Record, s.records)
	for i := range records {
		records[i] = kmsg.Record{Key: fmt.Append(nil, "key", i), Value: eventText(s.valueBytes)}
	}
	codec := kgo.NoCompression()
	if s.isCompressed {
		codec = kgo.ZstdCompression()
	}
	return harness.EncodeBatch(harness.Producer{}, time.Now().UnixMilli(), codec, records...)
}

// patch makes a batch the next one of a producer.
func (s requestShape) patch(batch []byte, producerID int64, sequence uint32, stamp time.Duration) {
	be.PutUint64(batch[harness.ProducerAt:], uint64(producerID))
	be.PutUint32(batch[harness.SequenceAt:], sequence)
	if !s.isCompressed {
		harness.Stamp(batch, uint64(stamp))
	}
	harness.Seal(batch)
}

func (r *rawClients) initProducers(ctx context.Context) error {
	client, err := r.newClient(ctx)
	for err == nil && len(r.producerIDs) < r.clients*len(r.leaders) {
		response, errRequest := kmsg.NewPtrInitProducerIDRequest().RequestWith(ctx, client)
		if errRequest == nil && response.ErrorCode == 0 {
			r.producerIDs = append(r.producerIDs, response.ProducerID)
		} else { // the broker has no block of IDs yet
			err = harness.Sleep(ctx, 20*time.Millisecond)
		}
	}
	return err
}

// produceAll sends up to the given number of bytes, and waits for their acknowledgement.
func (r *rawClients) produceAll(ctx context.Context, size int64) error {
	r.unsent.Store(size)
	return r.produceUnsent(ctx)
}

// produceUnsent is produceAll for r.unsent, which the caller may set to 0 to stop the producers.
func (r *rawClients) produceUnsent(ctx context.Context) error {
	batch := r.shape.newBatch()
	return r.concurrently(ctx, len(r.producerIDs), func(i int) error {
		a := r.leaders[i%len(r.leaders)]
		conn, err := r.dial(ctx, a.address)
		if err != nil {
			return err
		}
		p := &rawProducer{
			rawClients: r, conn: conn, producerID: r.producerIDs[i], assigned: a.partitions, batch: batch,
			batches: min(r.shape.batches, len(a.partitions)), inFlight: make(chan time.Duration, maxInFlight-1),
		}
		go p.send(ctx)
		return p.receive()
	})
}

// rawProducer is one connection of the raw generator.
type rawProducer struct {
	*rawClients
	conn       net.Conn
	producerID int64
	assigned   []int32
	batch      []byte
	batches    int                // per request
	inFlight   chan time.Duration // the requests' time stamps; receive holds one more
}

func (p *rawProducer) requestBytes() int64 { return int64(p.batches * len(p.batch)) }

func (p *rawProducer) send(ctx context.Context) {
	defer close(p.inFlight)
	const entryHeaderBytes = 8 // the partition, and the length of its records
	request := new(kmsg.RequestFormatter).AppendRequest(nil, &kmsg.ProduceRequest{
		Version: 7, Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{
			{Topic: p.topic, Partitions: slices.Repeat([]kmsg.ProduceRequestTopicPartition{{Records: p.batch}}, p.batches)},
		},
	}, 0)
	entryBytes := entryHeaderBytes + len(p.batch)
	sequences, next := make([]uint32, len(p.assigned)), rand.IntN(len(p.assigned))
	for due := now(); p.unsent.Add(-p.requestBytes()) >= 0; {
		stamp := now()
		if p.rate > 0 {
			interval := float64(p.requestBytes()) * float64(len(p.producerIDs)) / (p.rate * 1e6)
			due += time.Duration((0.5 + rand.Float64()) * interval * 1e9)
			stamp = awaitSchedule(due)
		}
		select {
		case p.inFlight <- stamp:
		case <-ctx.Done():
			return
		}
		for entry := range slices.Chunk(request[len(request)-p.batches*entryBytes:], entryBytes) {
			next = (next + 1) % len(p.assigned)
			be.PutUint32(entry, uint32(p.assigned[next]))
			p.shape.patch(entry[entryHeaderBytes:], p.producerID, sequences[next], stamp)
			sequences[next] += uint32(p.shape.records)
		}
		if _, err := p.conn.Write(request); err != nil {
			p.fail(err)
			return
		}
	}
}

// awaitSchedule waits until a send is due, and returns the time from which its latency counts. A
// sender that is behind its schedule counts that delay too, but a late timer is not the broker's.
func awaitSchedule(due time.Duration) time.Duration {
	if wait := due - now(); wait > 0 {
		time.Sleep(wait)
		return now()
	}
	return due
}

// receive reads the responses, which have a fixed size in version 7.
func (p *rawProducer) receive() error {
	const headerBytes, entryBytes, errorAt, throttleBytes = 18, 30, 4, 4
	entriesAt := headerBytes + len(p.topic)
	reader, response := bufio.NewReader(p.conn), make([]byte, entriesAt+entryBytes*p.batches+throttleBytes)
	for stamp := range p.inFlight {
		if _, err := io.ReadFull(reader, response); err != nil {
			return err
		}
		for i := range p.batches {
			if code := be.Uint16(response[entriesAt+entryBytes*i+errorAt:]); code != 0 {
				return fmt.Errorf("produce: %w", kerr.ErrorForCode(int16(code)))
			}
		}
		p.ack.recordSince(stamp)
		p.bytes.Add(p.requestBytes())
		p.completed.Add(int64(p.batches))
	}
	return nil
}
