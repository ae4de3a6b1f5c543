//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"net"
	"os"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// rawConn is a connection that sends requests at explicit versions, without a client library.
type rawConn struct {
	t *testing.T
	harness.Conn
}

// dialRaw connects to the broker. The connection is closed when the test ends.
func dialRaw(t *testing.T, b *broker) *rawConn {
	t.Helper()
	conn, err := net.Dial("tcp", b.address())
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return &rawConn{t: t, Conn: harness.Conn{Conn: conn, ClientID: "raw", Timeout: waitTimeout}}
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
	must(r.t, r.Send(request))
}

// receive reads the response to the last request, and checks that kmsg re-encodes it to the same
// bytes.
func (r *rawConn) receive(request kmsg.Request) kmsg.Response {
	r.t.Helper()
	response, body, err := r.Receive(request)
	name := fmt.Sprintf("%s v%d", kmsg.NameForKey(request.Key()), request.GetVersion())
	if err != nil {
		r.t.Fatalf("%s: %v\n%x", name, err, body)
	}
	if again := response.AppendTo(nil); string(again) != string(body) {
		r.t.Errorf("%s: the response differs from kmsg's encoding\n got %x\nwant %x", name, body, again)
	}
	return response
}

// readFrame reads one length-prefixed frame.
func (r *rawConn) readFrame() []byte {
	r.t.Helper()
	frame, err := r.ReadFrame()
	must(r.t, err)
	return frame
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

// encodeBatch encodes one record batch, uncompressed.
func encodeBatch(from harness.Producer, texts ...string) []byte {
	var records []kmsg.Record
	for _, text := range texts {
		records = append(records, kmsg.Record{Value: []byte(text)})
	}
	return harness.EncodeBatch(from, 1_700_000_000_000, kgo.NoCompression(), records...)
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
