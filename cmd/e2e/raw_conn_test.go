//go:build e2e

package e2e

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// rawConn is a connection that sends requests at explicit versions, without a client library.
type rawConn struct {
	t *testing.T
	net.Conn
	correlationID int32 // correlation ID of the last request
}

// dialRaw connects to the broker. The connection is closed when the test ends.
func dialRaw(t *testing.T, b *broker) *rawConn {
	t.Helper()
	conn, err := net.Dial("tcp", b.address())
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return &rawConn{t: t, Conn: conn}
}

func hasIPv6() bool {
	l, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		return false
	}
	_ = l.Close()
	return true
}

// send writes a request and does not wait.
func (r *rawConn) send(request kmsg.Request) {
	r.t.Helper()
	r.correlationID++
	frame := kmsg.NewRequestFormatter(kmsg.FormatterClientID("raw")).AppendRequest(nil, request, r.correlationID)
	if _, err := r.Write(frame); err != nil {
		r.t.Fatal(err)
	}
}

// receive reads the response to the last request, and checks that kmsg re-encodes it to the same
// bytes.
func (r *rawConn) receive(request kmsg.Request) kmsg.Response {
	r.t.Helper()
	body := r.readFrame()
	if id := int32(binary.BigEndian.Uint32(body)); id != r.correlationID {
		r.t.Fatalf("correlation id %d, want %d", id, r.correlationID)
	}
	body = body[4:]
	response := request.ResponseKind()
	if response.IsFlexible() && response.Key() != 18 { // ApiVersions always has header version 0
		if body[0] != 0 {
			r.t.Fatalf("%d tagged fields in the response header", body[0])
		}
		body = body[1:]
	}
	name := fmt.Sprintf("%s v%d", kmsg.NameForKey(request.Key()), request.GetVersion())
	if err := response.ReadFrom(body); err != nil {
		r.t.Fatalf("%s: kmsg cannot parse the response: %v\n%x", name, err, body)
	}
	if again := response.AppendTo(nil); string(again) != string(body) {
		r.t.Errorf("%s: the response differs from kmsg's encoding\n got %x\nwant %x", name, body, again)
	}
	return response
}

// readFrame reads one length-prefixed frame.
func (r *rawConn) readFrame() []byte {
	r.t.Helper()
	must(r.t, r.SetReadDeadline(time.Now().Add(waitTimeout)))
	var size [4]byte
	if _, err := io.ReadFull(r, size[:]); err != nil {
		r.t.Fatalf("no response: %v", err)
	}
	body := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(r, body); err != nil {
		r.t.Fatalf("truncated response: %v", err)
	}
	return body
}

// roundTrip sends a request at a version and returns the response.
func (r *rawConn) roundTrip(version int16, request kmsg.Request) kmsg.Response {
	r.t.Helper()
	request.SetVersion(version)
	r.send(request)
	return r.receive(request)
}

// staysSilent reports whether nothing arrives within d.
func (r *rawConn) staysSilent(d time.Duration) bool {
	r.t.Helper()
	must(r.t, r.SetReadDeadline(time.Now().Add(d)))
	_, err := r.Read(make([]byte, 1))
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// expectClosed checks that the broker closes the connection without sending anything.
func (r *rawConn) expectClosed() {
	r.t.Helper()
	must(r.t, r.SetReadDeadline(time.Now().Add(waitTimeout)))
	n, err := r.Read(make([]byte, 1))
	if n != 0 || err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		r.t.Errorf("the broker responded (%d bytes) or kept the connection open: %v", n, err)
	}
}

// producerState is the producer ID, epoch and first sequence number of a batch.
type producerState struct {
	id       int64
	epoch    int16
	sequence int32
}

// noProducer marks a batch as non-idempotent.
var noProducer = producerState{-1, -1, -1}

// encodeBatch encodes one record batch, uncompressed.
func encodeBatch(from producerState, texts ...string) []byte {
	var records []byte
	for i, text := range texts {
		record := kmsg.Record{OffsetDelta: int32(i), Value: []byte(text)}
		record.Length = int32(len(record.AppendTo(nil))) - 1 // excludes the length field, whose placeholder is one byte
		records = record.AppendTo(records)
	}
	b := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, LastOffsetDelta: int32(len(texts) - 1),
		FirstTimestamp: 1_700_000_000_000, MaxTimestamp: 1_700_000_000_000,
		ProducerID: from.id, ProducerEpoch: from.epoch, FirstSequence: from.sequence,
		NumRecords: int32(len(texts)), Records: records,
	}
	encoded := b.AppendTo(nil)
	const length, crc, attributes = 8, 17, 21 // offsets in the batch header
	binary.BigEndian.PutUint32(encoded[length:], uint32(len(encoded)-12))
	binary.BigEndian.PutUint32(encoded[crc:], crc32.Checksum(encoded[attributes:], crc32.MakeTable(crc32.Castagnoli)))
	return encoded
}

// produceRequest returns a request with one batch for partition 0.
func produceRequest(topic string, id [16]byte, records []byte) *kmsg.ProduceRequest {
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis = -1, int32(waitTimeout.Milliseconds())
	partition := kmsg.NewProduceRequestTopicPartition()
	partition.Records = records
	of := kmsg.NewProduceRequestTopic()
	of.Topic, of.TopicID, of.Partitions = topic, id, []kmsg.ProduceRequestTopicPartition{partition}
	request.Topics = []kmsg.ProduceRequestTopic{of}
	return request
}

// fetchRequest returns a request that reads partition 0 from the offset.
func fetchRequest(topic string, id [16]byte, offset int64, wait time.Duration) *kmsg.FetchRequest {
	request := kmsg.NewPtrFetchRequest()
	request.MaxWaitMillis, request.MinBytes, request.MaxBytes = int32(wait.Milliseconds()), 1, 50<<20
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.FetchOffset, partition.PartitionMaxBytes = offset, 50<<20
	of := kmsg.NewFetchRequestTopic()
	of.Topic, of.TopicID, of.Partitions = topic, id, []kmsg.FetchRequestTopicPartition{partition}
	request.Topics = []kmsg.FetchRequestTopic{of}
	return request
}

// ensureTopic returns a topic's metadata, auto-creating the topic if necessary.
func (r *rawConn) ensureTopic(topic string) kmsg.MetadataResponseTopic {
	r.t.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation = true
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	for start := time.Now(); ; pollSleep(start) {
		found := r.roundTrip(13, request).(*kmsg.MetadataResponse).Topics[0]
		if found.ErrorCode == 0 && len(found.Partitions) > 0 && found.Partitions[0].ErrorCode == 0 {
			return found
		}
		if time.Since(start) > waitTimeout {
			r.t.Fatalf("topic %s: %+v", topic, found)
		}
	}
}

// storedHeaders reads partition 0 of the topic as it is stored, and returns the headers of its
// batches.
func storedHeaders(t *testing.T, b *broker, topic string) (headers []kmsg.RecordBatch) {
	t.Helper()
	r := dialRaw(t, b)
	defer r.Close()
	id := r.ensureTopic(topic).TopicID
	response := r.roundTrip(18, fetchRequest("", id, 0, 0)).(*kmsg.FetchResponse)
	rest := response.Topics[0].Partitions[0].RecordBatches
	for len(rest) > 0 {
		var header kmsg.RecordBatch
		must(t, header.ReadFrom(rest))
		headers = append(headers, header)
		rest = rest[12+header.Length:]
	}
	if len(headers) == 0 {
		t.Fatalf("%s holds nothing: %+v", topic, response.Topics[0].Partitions[0])
	}
	return headers
}
