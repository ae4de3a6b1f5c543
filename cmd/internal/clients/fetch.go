package clients

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

// Listing is what the brokers report.
type Listing struct {
	Entries []Entry
	Down    []int32 // fenced and unreachable, and so without clients
	Missing []error // why clients may be missing from Entries
}

// Fetch asks every registered broker for its clients. conn is a connection to any of them.
func Fetch(f *client.ClusterFlags, conn *client.Conn) (l Listing, err error) {
	request := protocol.NewDescribeClusterRequest()
	request.IncludeFencedBrokers = conn.MaxVersions[protocol.KeyDescribeCluster] >= 2
	response, err := describeCluster(conn, request)
	if err != nil {
		return l, err
	}
	parts := make([]Listing, len(response.Brokers))
	var running sync.WaitGroup
	for i, b := range response.Brokers {
		running.Go(func() { parts[i] = fetchFrom(f, b) })
	}
	running.Wait()
	for _, part := range parts {
		l = Listing{slices.Concat(l.Entries, part.Entries), append(l.Down, part.Down...), append(l.Missing, part.Missing...)}
	}
	return l, nil
}

var errNoTable = errors.New("it does not report its clients, which needs Barnabas 0.10 or later")

func fetchFrom(f *client.ClusterFlags, b protocol.DescribeClusterBroker) Listing {
	table, err := fetchTable(f, net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
	if err != nil && b.IsFenced {
		return Listing{Down: []int32{b.BrokerId}}
	}
	return newListing(b.BrokerId, table, err)
}

// newListing returns one broker's part of a listing. A nil table is that of a broker that has none.
func newListing(broker int32, table *protocol.ClientTable, err error) (l Listing) {
	if err == nil && table == nil {
		err = errNoTable
	}
	switch {
	case errors.Is(err, protocol.ErrClusterAuthorizationFailed):
		err = fmt.Errorf("%w; listing clients needs Describe on the cluster", err)
		fallthrough
	case err != nil:
		return Listing{Missing: []error{fmt.Errorf("the clients of broker %d are missing: %w", broker, err)}}
	case table.IsFull:
		l.Missing = []error{fmt.Errorf("broker %d has more connections than its table of clients holds", broker)}
	}
	for _, e := range table.Entries {
		l.Entries = append(l.Entries, Entry{e, broker})
	}
	return l
}

// includesClientsTag is the tagged field of a DescribeCluster request that asks for the table.
const includesClientsTag = 62

// NewRequest returns the request for one broker's clients, for a caller with its own connections.
func NewRequest() *kmsg.DescribeClusterRequest {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.UnknownTags.Set(includesClientsTag, []byte{1})
	return request
}

// FromResponse returns the clients in a broker's response to NewRequest.
func FromResponse(broker int32, response *kmsg.DescribeClusterResponse) Listing {
	if response.ErrorCode != 0 {
		return newListing(broker, nil, protocol.Error(response.ErrorCode))
	}
	encoded := response.AppendTo(nil) // kmsg keeps the table as an unknown tagged field
	r, decoded := protocol.NewReader(encoded, 1<<20+64*len(encoded)), protocol.NewDescribeClusterResponse()
	decoded.Decode(r, response.Version)
	return newListing(broker, decoded.Clients, r.Err())
}

func fetchTable(f *client.ClusterFlags, address string) (*protocol.ClientTable, error) {
	conn, err := f.ConnectTo(address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	request := protocol.NewDescribeClusterRequest()
	request.IncludesClients = true
	response, err := describeCluster(conn, request)
	if err != nil {
		return nil, err
	}
	return response.Clients, nil
}

func describeCluster(conn *client.Conn, request *protocol.DescribeClusterRequest) (*protocol.DescribeClusterResponse, error) {
	m, err := conn.Request(request)
	if err != nil {
		return nil, err
	}
	response := m.(*protocol.DescribeClusterResponse)
	if response.ErrorCode != protocol.ErrNone {
		return nil, response.ErrorCode
	}
	return response, nil
}
