package clients

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"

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

func fetchFrom(f *client.ClusterFlags, b protocol.DescribeClusterBroker) (l Listing) {
	table, err := fetchTable(f, net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
	switch {
	case err != nil && b.IsFenced:
		return Listing{Down: []int32{b.BrokerId}}
	case errors.Is(err, protocol.ErrClusterAuthorizationFailed):
		err = fmt.Errorf("%w; listing clients needs Describe on the cluster", err)
		fallthrough
	case err != nil:
		return Listing{Missing: []error{fmt.Errorf("the clients of broker %d are missing: %w", b.BrokerId, err)}}
	case table.IsFull:
		l.Missing = []error{fmt.Errorf("broker %d has more connections than its table of clients holds", b.BrokerId)}
	}
	for _, e := range table.Entries {
		l.Entries = append(l.Entries, Entry{e, b.BrokerId})
	}
	return l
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
	if response.Clients == nil {
		return nil, errNoTable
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
