package client

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	realnet "barnabas/net"
)

// Conn is a connection to one broker. It sends one request at a time, in the highest version that
// both sides support.
type Conn struct {
	conn          net.Conn
	address       string
	timeout       time.Duration
	correlationID int32
	MaxVersions   map[int16]int16 // the broker's highest version, by API key
	authenticated bool            // SASL authentication has completed
}

const (
	// RequestTimeout bounds a dial, and a single request on a Conn.
	RequestTimeout     = 10 * time.Second
	apiVersionsVersion = 3 // supported by every broker since Kafka 2.4

	// maxFirstResponseBytes tells a broker from a server whose text would be read as a size.
	maxFirstResponseBytes = 1 << 20
	// readStepBytes is how much of a response has to arrive within each timeout.
	readStepBytes = 8 << 20
)

// Connect connects to the first bootstrap server that responds. If none does, it returns the first
// error.
func (f *ClusterFlags) Connect() (*Conn, error) {
	var first error
	for _, address := range f.Addresses() {
		a, err := f.ConnectTo(address)
		if err == nil {
			return a, nil
		}
		if first == nil {
			first = err
		}
	}
	return nil, first
}

// ConnectTo connects to a broker, negotiates API versions, and authenticates if SASL is configured.
func (f *ClusterFlags) ConnectTo(address string) (*Conn, error) {
	timeout := cmp.Or(f.ConnTimeout, RequestTimeout)
	conn, err := f.dial(address, timeout)
	if err != nil {
		return nil, unreachableError(f.p, address, err)
	}
	a := &Conn{conn: conn, address: address, timeout: timeout}
	request := protocol.NewApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "barnabas", "1"
	response, err := a.roundTrip(request, apiVersionsVersion)
	if errors.Is(err, errOldApiVersions) {
		response, err = a.roundTrip(request, 0)
	}
	if err != nil {
		a.Close()
		hint := "specify a broker with -b HOST:PORT"
		if errors.Is(err, io.EOF) && f.Security.TLS == nil {
			hint += ", or set security.protocol in a --command-config FILE if the listener uses TLS"
		}
		return nil, fmt.Errorf("%s accepts connections but does not respond as a Kafka broker: %s; %s", address, DescribeNetError(err), hint)
	}
	a.MaxVersions = make(map[int16]int16)
	for _, key := range response.(*protocol.ApiVersionsResponse).ApiKeys {
		a.MaxVersions[key.ApiKey] = key.MaxVersion
	}
	if login := f.Security.credentials; login != nil {
		if err := a.authenticate(login, f.Security.mechanism); err != nil {
			a.Close()
			return nil, fmt.Errorf("cannot reach %s: %s", address, DescribeNetError(err))
		}
	}
	a.authenticated = f.Security.credentials != nil
	return a, nil
}

// Close closes the connection.
func (a *Conn) Close() { _ = a.conn.Close() }

// Request sends a request, in parts if it is large, and waits for the response.
func (a *Conn) Request(m protocol.Message) (protocol.Message, error) {
	api, _ := protocol.APIByKey(m.APIKey())
	maxVersion, supported := a.MaxVersions[api.Key]
	if !supported || maxVersion < api.Min {
		return nil, fmt.Errorf("the broker at %s does not support %s", a.address, api.Name)
	}
	return requestInParts(m, func(part protocol.Message) (protocol.Message, error) {
		return a.requestVersion(part, min(maxVersion, api.Max))
	})
}

func (a *Conn) requestVersion(m protocol.Message, version int16) (protocol.Message, error) {
	response, err := a.roundTrip(m, version)
	if err != nil {
		reason := DescribeNetError(err)
		// ApiVersions works without authentication, but the next request does not
		if !a.authenticated && a.correlationID == 2 && isConnectionClosed(err) {
			reason += "; the listener may require authentication: add --command-config FILE"
		}
		return nil, fmt.Errorf("the broker at %s: %s", a.address, reason)
	}
	return response, nil
}

func (a *Conn) roundTrip(m protocol.Message, version int16) (protocol.Message, error) {
	a.correlationID++
	w := protocol.NewWriter(nil)
	header := protocol.RequestHeader{
		RequestApiVersion: version, CorrelationId: a.correlationID, ClientId: protocol.String("barnabas"),
	}
	if err := protocol.EncodeRequest(w, header, m); err != nil {
		return nil, err
	}
	if err := a.conn.SetDeadline(time.Now().Add(a.timeout)); err != nil {
		return nil, err
	}
	if _, err := a.conn.Write(w.Bytes()); err != nil {
		return nil, err
	}
	frame, err := a.readFrame()
	if err != nil {
		return nil, err
	}
	if _, isApiVersions := m.(*protocol.ApiVersionsRequest); isApiVersions && rejectsVersion(frame) {
		return nil, errOldApiVersions
	}
	correlation, response, err := decodeResponse(frame, m.APIKey(), version)
	if err == nil && correlation != a.correlationID {
		err = fmt.Errorf("correlation ID: got %d, want %d", correlation, a.correlationID)
	}
	return response, err
}

// decodeResponse ignores trailing bytes, which librdkafka's mock cluster sends.
func decodeResponse(frame []byte, key, version int16) (correlationID int32, _ protocol.Message, _ error) {
	api, _ := protocol.APIByKey(key) // the request was encoded, so the key is known
	r, response := protocol.NewReader(frame, 1<<20+64*len(frame)), protocol.NewResponse(key)
	var header protocol.ResponseHeader
	header.Decode(r, api.ResponseHeaderVersion(version))
	response.Decode(r, version)
	return header.CorrelationId, response, r.Err()
}

var errOldApiVersions = errors.New("it rejects the version of ApiVersions")

// rejectsVersion reads only the error code of an ApiVersions response, because brokers differ in
// how they encode the rest of a rejection.
func rejectsVersion(frame []byte) bool {
	const codeAt = 4 // after the correlation ID
	return len(frame) >= codeAt+2 && int16(binary.BigEndian.Uint16(frame[codeAt:])) == kerr.UnsupportedVersion.Code
}

// readFrame reads one size-prefixed frame and returns its body.
func (a *Conn) readFrame() ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(a.conn, size[:]); err != nil {
		return nil, err
	}
	if size[0] == 0x15 && size[1] == 3 { // a TLS alert record
		return nil, tlsError{"the listener uses TLS; add --command-config FILE with security.protocol=SSL"}
	}
	n := binary.BigEndian.Uint32(size[:])
	if n > math.MaxInt32 || a.MaxVersions == nil && n > maxFirstResponseBytes {
		return nil, fmt.Errorf("a response size of %d bytes is not the Kafka protocol", n)
	}
	frame := make([]byte, n)
	for step := range slices.Chunk(frame, readStepBytes) {
		if _, err := io.ReadFull(a.conn, step); err != nil {
			return nil, err
		}
		if len(step) == readStepBytes {
			_ = a.conn.SetDeadline(time.Now().Add(a.timeout)) // if the connection is closed, the next read fails
		}
	}
	return frame, nil
}

// isConnectionClosed reports whether the peer closed the connection.
func isConnectionClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || realnet.HasErrno(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// Durability returns a broker's durability config and its description. Both are empty for Apache
// Kafka, which has no such config.
func (a *Conn) Durability(broker int32) (value, description string, err error) {
	request := protocol.NewDescribeConfigsRequest()
	request.IncludeDocumentation = true
	request.Resources = []protocol.DescribeConfigsResource{{
		ResourceType: metadata.ResourceBroker, ResourceName: strconv.Itoa(int(broker)),
		ConfigurationKeys: []string{"durability"},
	}}
	response, err := a.Request(request)
	if err != nil {
		return "", "", err
	}
	for _, result := range response.(*protocol.DescribeConfigsResponse).Results {
		for _, c := range result.Configs {
			value, description = c.Value.Value, c.Documentation.Value
		}
	}
	return value, description, nil
}

// Metadata requests the metadata of the named topics, or of all topics if there are none. It never
// creates a topic.
func (a *Conn) Metadata(names []string) (*protocol.MetadataResponse, error) {
	request := protocol.NewMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = nil, false
	for _, name := range names {
		request.Topics = append(request.Topics, protocol.MetadataRequestTopic{Name: protocol.String(name)})
	}
	response, err := a.Request(request)
	if err != nil {
		return nil, err
	}
	return response.(*protocol.MetadataResponse), nil
}
