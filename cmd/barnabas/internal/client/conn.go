package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"syscall"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// asker is a connection to a broker for commands: one request at a time, in the newest version both sides know.
type asker struct {
	conn        net.Conn
	address     string
	correlation int32
	versions    map[int16]int16 // the greatest that the broker serves
	isNamed     bool            // the broker knows who asks
}

const (
	askPatience    = 10 * time.Second
	answerBytesMax = 100 << 20
	greetVersion   = 3 // of ApiVersions, which every broker since 2.4 serves
)

// connect connects to the first bootstrap server that responds. If none does, it returns the first error.
func (f *clusterFlags) connect() (*asker, error) {
	var first error
	for _, address := range f.addresses() {
		a, err := f.greet(address)
		if err == nil {
			return a, nil
		}
		if first == nil {
			first = err
		}
	}
	return nil, first
}

// greet connects to a broker and learns what it serves.
func (f *clusterFlags) greet(address string) (*asker, error) {
	conn, err := f.reach(address, askPatience)
	if err != nil {
		return nil, f.p.unreachable(address, err)
	}
	a := &asker{conn: conn, address: address}
	request := protocol.NewApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "barnabas", "1"
	answer, err := a.try(request, greetVersion)
	if err != nil {
		a.close()
		hint := "name a broker with -b HOST:PORT"
		if errors.Is(err, io.EOF) && f.security.file == "" {
			hint += ", or add --command-config FILE if it speaks TLS there"
		}
		return nil, fmt.Errorf("%s takes connections but does not answer as a Kafka broker: %s; %s", address, whyUnreachable(err), hint)
	}
	a.versions = make(map[int16]int16)
	for _, key := range answer.(*protocol.ApiVersionsResponse).ApiKeys {
		a.versions[key.ApiKey] = key.MaxVersion
	}
	if login := f.security.login; login != nil {
		if err := a.logIn(login); err != nil {
			a.close()
			return nil, fmt.Errorf("cannot reach %s: %s", address, whyUnreachable(err))
		}
	}
	a.isNamed = f.security.login != nil
	return a, nil
}

func (a *asker) close() { _ = a.conn.Close() }

// ask sends a request and waits for its answer.
func (a *asker) ask(m protocol.Message) (protocol.Message, error) {
	api, _ := protocol.APIByKey(m.APIKey())
	most, served := a.versions[api.Key]
	if !served || most < api.Min {
		return nil, fmt.Errorf("the broker at %s does not serve %s", a.address, api.Name)
	}
	return a.exchange(m, min(most, api.Max))
}

func (a *asker) exchange(m protocol.Message, version int16) (protocol.Message, error) {
	answer, err := a.try(m, version)
	if err != nil {
		why := whyUnreachable(err)
		if !a.isNamed && a.correlation == 2 && isEnd(err) { // it has served what it serves to everybody
			why += "; it may ask who clients are: add --command-config FILE"
		}
		return nil, fmt.Errorf("the broker at %s: %s", a.address, why)
	}
	return answer, nil
}

func (a *asker) try(m protocol.Message, version int16) (protocol.Message, error) {
	a.correlation++
	w := protocol.NewWriter(nil)
	header := protocol.RequestHeader{
		RequestApiVersion: version, CorrelationId: a.correlation, ClientId: protocol.String("barnabas"),
	}
	if err := protocol.EncodeRequest(w, header, m); err != nil {
		return nil, err
	}
	if err := a.conn.SetDeadline(time.Now().Add(askPatience)); err != nil {
		return nil, err
	}
	if _, err := a.conn.Write(w.Bytes()); err != nil {
		return nil, err
	}
	frame, err := a.receive()
	if err != nil {
		return nil, err
	}
	correlation, answer, err := protocol.DecodeResponse(protocol.NewReader(frame, 1<<20+64*len(frame)), m.APIKey(), version)
	if err == nil && correlation != a.correlation {
		err = fmt.Errorf("it answered request %d, not %d", correlation, a.correlation)
	}
	return answer, err
}

// receive reads one frame without its size.
func (a *asker) receive() ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(a.conn, size[:]); err != nil {
		return nil, err
	}
	if size[0] == 0x15 && size[1] == 3 { // an alert
		return nil, errTLS{"it speaks TLS; add --command-config FILE, with security.protocol=SSL"}
	}
	n := binary.BigEndian.Uint32(size[:])
	if n > answerBytesMax {
		return nil, fmt.Errorf("its answer of %d bytes is none of Kafka's protocol", n)
	}
	frame := make([]byte, n)
	_, err := io.ReadFull(a.conn, frame)
	return frame, err
}

// isEnd says whether the other side has ended the connection.
func isEnd(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// durability returns a broker's durability config and its description. Both are empty for Apache
// Kafka, which has no such config.
func (a *asker) durability(broker int32) (value, description string, err error) {
	request := protocol.NewDescribeConfigsRequest()
	request.IncludeDocumentation = true
	request.Resources = []protocol.DescribeConfigsResource{{
		ResourceType: metadata.ResourceBroker, ResourceName: strconv.Itoa(int(broker)),
		ConfigurationKeys: []string{"durability"},
	}}
	answer, err := a.ask(request)
	if err != nil {
		return "", "", err
	}
	for _, result := range answer.(*protocol.DescribeConfigsResponse).Results {
		for _, c := range result.Configs {
			value, description = c.Value.Value, c.Documentation.Value
		}
	}
	return value, description, nil
}

// metadata asks for these topics, or for all; none is made.
func (a *asker) metadata(names []string) (*protocol.MetadataResponse, error) {
	request := protocol.NewMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = nil, false
	for _, name := range names {
		request.Topics = append(request.Topics, protocol.MetadataRequestTopic{Name: protocol.String(name)})
	}
	answer, err := a.ask(request)
	if err != nil {
		return nil, err
	}
	return answer.(*protocol.MetadataResponse), nil
}
