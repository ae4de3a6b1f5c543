package backup

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"

	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

// permanentError is an error that another pass would not resolve.
type permanentError struct{ error }

var errDenied = permanentError{errors.New(
	"CLUSTER_AUTHORIZATION_FAILED: a backup needs ClusterAction and Describe on the cluster, and Read on all topics")}

var errCredentialsDenied = permanentError{errors.New(
	"CLUSTER_AUTHORIZATION_FAILED: a backup has the credentials of all users, so run it as admin or another of the " +
		"brokers' super.users, or as a user with an ACL for ClusterAction; without authentication, the user is User:ANONYMOUS")}

// cluster locates the brokers. The backup uses plain connections instead of a routing client,
// because a hold belongs to a connection, and a cut is valid only for the leaders that reported it.
type cluster struct {
	flags     *client.ClusterFlags
	id        string           // "" until the first response
	addresses map[int32]string // of the unfenced brokers
}

// broker is a connection to one broker.
type broker struct {
	*client.Conn
	address   string
	clusterID string
}

func (c *cluster) connect(address string) (*broker, error) {
	conn, err := c.flags.ConnectTo(address)
	return &broker{conn, address, c.id}, err
}

func (c *cluster) knownAddresses() []string {
	return slices.Concat(c.flags.Addresses(), slices.Sorted(maps.Values(c.addresses)))
}

// discover renews the addresses from the first broker that reaches the controller, and returns the
// committed end of the metadata log.
func (c *cluster) discover() (committed int64, first error) {
	tried := map[string]bool{}
	for _, address := range c.knownAddresses() {
		if tried[address] {
			continue
		}
		committed, err := c.discoverAt(address)
		if err == nil || errors.As(err, new(permanentError)) {
			return committed, err
		}
		tried[address], first = true, cmp.Or(first, err)
	}
	return 0, first
}

func (c *cluster) discoverAt(address string) (committed int64, err error) {
	b, err := c.connect(address)
	if err != nil {
		return 0, err
	}
	defer b.Close()
	response, err := b.describe(protocol.BackupQuery{})
	if err != nil {
		return 0, err
	}
	c.id, c.addresses = response.ClusterId, map[int32]string{}
	for _, other := range response.Brokers {
		c.addresses[other.BrokerId] = net.JoinHostPort(other.Host, strconv.Itoa(int(other.Port)))
	}
	return b.committedMetadataEnd()
}

func (b *broker) committedMetadataEnd() (int64, error) {
	m, err := b.Request(&protocol.DescribeQuorumRequest{Topics: []protocol.DescribeQuorumRequestTopicData{{
		TopicName: "__cluster_metadata", Partitions: []protocol.DescribeQuorumRequestPartitionData{{}},
	}}})
	if err != nil {
		return 0, err
	}
	response := m.(*protocol.DescribeQuorumResponse)
	if response.ErrorCode == protocol.ErrClusterAuthorizationFailed {
		return 0, errDenied
	}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			if p.ErrorCode == protocol.ErrNone && p.HighWatermark > 0 {
				return p.HighWatermark, nil
			}
		}
	}
	return 0, fmt.Errorf("the broker at %s cannot reach an active controller", b.address)
}

func (b *broker) describe(q protocol.BackupQuery) (*protocol.DescribeClusterResponse, error) {
	unsupported := permanentError{fmt.Errorf(
		"the broker at %s does not support backups: all brokers must run Barnabas 0.8 or later", b.address)}
	request := protocol.NewDescribeClusterRequest()
	request.Backup = &q
	if _, ok := b.MaxVersions[request.APIKey()]; !ok {
		return nil, unsupported
	}
	m, err := b.Request(request)
	if err != nil {
		return nil, err
	}
	switch response := m.(*protocol.DescribeClusterResponse); {
	case response.ErrorCode == protocol.ErrClusterAuthorizationFailed && q.ExportsMetadata:
		return nil, errCredentialsDenied
	case response.ErrorCode == protocol.ErrClusterAuthorizationFailed:
		return nil, errDenied
	case response.ErrorCode != protocol.ErrNone:
		return nil, fmt.Errorf("the broker at %s: %w", b.address, response.ErrorCode)
	case response.Backup == nil || len(response.Backup.Logs) != len(q.Logs):
		return nil, unsupported
	case b.clusterID != "" && response.ClusterId != b.clusterID:
		return nil, fmt.Errorf("cluster ID of the broker at %s: got %q, want %q", b.address, response.ClusterId, b.clusterID)
	default:
		return response, nil
	}
}

func (b *broker) query(q protocol.BackupQuery) (*protocol.BackupState, error) {
	response, err := b.describe(q)
	if err != nil {
		return nil, err
	}
	return response.Backup, nil
}

// logsPerQuery keeps a request within the brokers' limits.
const logsPerQuery = 2000

// logStates returns the state of each partition, which has an error code unless the broker still leads
// it in the same epoch.
func (b *broker) logStates(partitions []*partition) (states []protocol.BackupLogState, err error) {
	for some := range slices.Chunk(partitions, logsPerQuery) {
		var q protocol.BackupQuery
		for _, p := range some {
			q.Logs = append(q.Logs, protocol.BackupLogQuery{
				TopicId: p.TopicID, Partition: p.ID, LeaderEpoch: p.LeaderEpoch, EpochBefore: p.log.Source.HighWatermark,
			})
		}
		state, err := b.query(q)
		if err != nil {
			return nil, err
		}
		states = append(states, state.Logs...)
	}
	return states, nil
}

// describeLogs calls visit with the state of each partition, and stops at the first with an error.
func (b *broker) describeLogs(partitions []*partition, visit func(*partition, protocol.BackupLogState)) error {
	states, err := b.logStates(partitions)
	for i, state := range states {
		if state.ErrorCode != protocol.ErrNone {
			return partitionError{partitions[i], state.ErrorCode}
		}
		visit(partitions[i], state)
	}
	return err
}

// connections has at most one connection to each broker.
type connections map[int32]*broker

func (all connections) open(c *cluster, id int32) (*broker, error) {
	if all[id] != nil {
		return all[id], nil
	}
	if c.addresses[id] == "" {
		return nil, fmt.Errorf("broker %d is fenced, or lacks the listener of the bootstrap server", id)
	}
	b, err := c.connect(c.addresses[id])
	if err == nil {
		all[id] = b
	}
	return b, err
}

func (all connections) close() {
	for _, b := range all {
		b.Close()
	}
}
