package workload

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// lie changes a request or its response. It runs with the proxy's lock held, except during forward.
type lie func(x *exchange)

// proxy is a Cluster whose clients reach one broker through a lie.
type proxy struct {
	listener net.Listener
	broker   string

	mu      sync.Mutex
	lie     lie // may be nil
	strikes int
	topics  map[[16]byte]string
}

func startProxy(t *testing.T, broker string) *proxy {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	p := &proxy{listener: listener, broker: broker, topics: map[[16]byte]string{}}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go p.serve(client)
		}
	}()
	return p
}

func (p *proxy) NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	own := []kgo.Opt{kgo.SeedBrokers(p.broker), kgo.Dialer(p.DialContext), kgo.ProducerBatchCompression(kgo.NoCompression())}
	return kgo.NewClient(append(own, options...)...)
}

func (p *proxy) DialContext(ctx context.Context, network, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, p.listener.Addr().String())
}

func (p *proxy) setLie(l lie) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lie = l
}

func (p *proxy) requireStrike(context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.strikes == 0 {
		return errors.New("the lie has not struck")
	}
	return nil
}

// endOnError ends the goroutine of a connection.
func endOnError(err error) {
	if err != nil {
		runtime.Goexit()
	}
}

func readFrame(conn net.Conn) []byte {
	var size uint32
	endOnError(binary.Read(conn, binary.BigEndian, &size))
	frame := make([]byte, size)
	_, err := io.ReadFull(conn, frame)
	endOnError(err)
	return frame
}

func writeFrame(conn net.Conn, frame []byte) {
	_, err := conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame...))
	endOnError(err)
}

func (p *proxy) serve(client net.Conn) {
	defer client.Close()
	broker, err := net.Dial("tcp", p.broker)
	endOnError(err)
	defer broker.Close()
	for {
		const versionAt, correlationAt, clientIDAt = 2, 4, 8
		frame := readFrame(client)
		field := func(at int) int16 { return int16(binary.BigEndian.Uint16(frame[at:])) }
		x := &exchange{proxy: p, conn: broker, request: kmsg.RequestForKey(field(0))}
		x.request.SetVersion(field(versionAt))
		bodyAt := clientIDAt + 2 + int(field(clientIDAt))
		x.responseHeader = bytes.Clone(frame[correlationAt:clientIDAt])
		if x.request.IsFlexible() { // the headers end with their empty tags
			bodyAt++
			if x.request.Key() != kmsg.ApiVersions.Int16() {
				x.responseHeader = append(x.responseHeader, 0)
			}
		}
		x.requestHeader = frame[:bodyAt:bodyAt]
		endOnError(x.request.ReadFrom(frame[bodyAt:]))
		x.handle()
		writeFrame(client, x.response.AppendTo(x.responseHeader))
	}
}

// exchange is one request. Unless the lie sets a response, the request is forwarded after it.
type exchange struct {
	*proxy
	conn                          net.Conn
	requestHeader, responseHeader []byte
	request                       kmsg.Request
	response                      kmsg.Response
	hasStruck                     bool
}

func (x *exchange) handle() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.lie != nil {
		x.lie(x)
	}
	if metadata, ok := x.forward().(*kmsg.MetadataResponse); ok {
		for _, t := range metadata.Topics {
			if t.Topic != nil {
				x.topics[t.TopicID] = *t.Topic
			}
		}
	}
}

// forward returns the response, and asks the broker if there is none yet.
func (x *exchange) forward() kmsg.Response {
	if x.response == nil {
		x.mu.Unlock()
		defer x.mu.Lock()
		writeFrame(x.conn, x.request.AppendTo(x.requestHeader))
		x.response = x.request.ResponseKind()
		endOnError(x.response.ReadFrom(readFrame(x.conn)[len(x.responseHeader):]))
	}
	return x.response
}

func (x *exchange) isTopicOf(workload string, id [16]byte) bool {
	return strings.HasSuffix(x.topics[id], "-"+workload)
}

// on applies a change to the requests of one type. The change reports whether it has struck.
func on[Request kmsg.Request](change func(*exchange, Request) bool) lie {
	return func(x *exchange) {
		if request, ok := x.request.(Request); ok && change(x, request) {
			x.strikes++
			x.hasStruck = true
		}
	}
}

func both(first, second lie) lie {
	return func(x *exchange) {
		first(x)
		second(x)
	}
}

// editBatch calls edit for each record of a batch, and returns the batch with a valid CRC.
func editBatch(raw []byte, edit func(*kmsg.RecordBatch, *kmsg.Record)) []byte {
	var batch kmsg.RecordBatch
	endOnError(batch.ReadFrom(raw))
	rest := batch.Records
	batch.Records = nil
	for len(rest) > 0 {
		size, n := binary.Varint(rest)
		var record kmsg.Record
		endOnError(record.ReadFrom(rest[:n+int(size)]))
		rest = rest[n+int(size):]
		edit(&batch, &record)
		record.Length = 0 // takes one byte
		record.Length = int32(len(record.AppendTo(nil)) - 1)
		batch.Records = record.AppendTo(batch.Records)
	}
	return sealBatch(batch.AppendTo(nil))
}
