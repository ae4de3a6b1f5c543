package cluster

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

const quorumHelp = `Prints the leader, the voters and the observers of the controller quorum, in the format of
kafka-metadata-quorum describe --status. --bootstrap-server may also name a controller listener.
To check the brokers and partitions too, use barnabas cluster status.

Exit codes: 0 the quorum has a leader, 1 failure, 2 usage error.
`

// controllerEndpoints is the endpoint type with which DescribeCluster lists controllers (KIP-919).
const controllerEndpoints = 2

// quorumState is the leader's view of the controller quorum.
type quorumState struct {
	protocol.DescribeQuorumResponsePartitionData
	endpoints map[int32][]string // LISTENER://HOST:PORT, by node ID
}

func prepareQuorum(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas cluster quorum"
	var f client.ClusterFlags
	f.Register(p, flags)
	return func() int {
		if err := f.Load(); err != nil {
			return p.FailUsage(path, err)
		}
		conn, clusterID, err := connectToQuorum(&f)
		if err != nil {
			return p.Fail(path, err)
		}
		defer conn.Close()
		state, err := fetchQuorum(conn)
		if err != nil {
			return p.Fail(path, fmt.Errorf("could not describe the quorum: %w", err))
		}
		if f.JSON() {
			return p.Print(cli.JSONLines(state.view(clusterID)))
		}
		return p.Print(state.format(clusterID))
	}
}

// connectToQuorum connects to a node that serves DescribeQuorum: a broker, which forwards the
// request, or the active controller.
func connectToQuorum(f *client.ClusterFlags) (conn *client.Conn, clusterID string, err error) {
	if conn, err = f.Connect(); err != nil {
		return nil, "", err
	}
	request := protocol.NewDescribeClusterRequest()
	_, isBroker := conn.MaxVersions[protocol.KeyProduce]
	if !isBroker {
		request.EndpointType = controllerEndpoints
	}
	message, err := conn.Request(request)
	if err != nil {
		conn.Close()
		return nil, "", err
	}
	cluster := message.(*protocol.DescribeClusterResponse)
	if cluster.ErrorCode != protocol.ErrNone {
		conn.Close()
		return nil, "", client.BrokerError(cluster.ErrorCode, cluster.ErrorMessage.Value)
	}
	for _, node := range cluster.Brokers {
		if !isBroker && node.BrokerId == cluster.ControllerId {
			conn.Close()
			conn, err = f.ConnectTo(net.JoinHostPort(node.Host, strconv.Itoa(int(node.Port))))
			break
		}
	}
	return conn, cluster.ClusterId, err
}

func fetchQuorum(conn *client.Conn) (state quorumState, err error) {
	request := protocol.NewDescribeQuorumRequest()
	request.Topics = []protocol.DescribeQuorumRequestTopicData{{
		TopicName: "__cluster_metadata", Partitions: []protocol.DescribeQuorumRequestPartitionData{{}},
	}}
	message, err := conn.Request(request)
	if err != nil {
		return state, err
	}
	response := message.(*protocol.DescribeQuorumResponse)
	switch {
	case response.ErrorCode != protocol.ErrNone:
		return state, client.BrokerError(response.ErrorCode, response.ErrorMessage.Value)
	case len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1:
		return state, errors.New("the DescribeQuorum response has no metadata partition")
	}
	state = quorumState{response.Topics[0].Partitions[0], make(map[int32][]string)}
	if state.ErrorCode != protocol.ErrNone {
		return state, client.BrokerError(state.ErrorCode, state.ErrorMessage.Value)
	}
	for _, node := range response.Nodes {
		for _, l := range node.Listeners {
			endpoint := l.Name + "://" + net.JoinHostPort(l.Host, strconv.Itoa(int(l.Port)))
			state.endpoints[node.NodeId] = append(state.endpoints[node.NodeId], endpoint)
		}
	}
	return state, nil
}

// maxFollowerLag returns the lag of the voter with the shortest log. millis is -1 if that voter has
// not caught up under this leader.
func (q *quorumState) maxFollowerLag() (offsets, millis int64) {
	leader, _ := findReplica(q.CurrentVoters, q.LeaderId)
	slowest := leader
	for _, voter := range q.CurrentVoters {
		if voter.LogEndOffset < slowest.LogEndOffset {
			slowest = voter
		}
	}
	offsets = leader.LogEndOffset - slowest.LogEndOffset
	if offsets > 0 && slowest.LastCaughtUpTimestamp < 0 {
		return offsets, -1
	}
	return offsets, leader.LastCaughtUpTimestamp - slowest.LastCaughtUpTimestamp
}

func (q *quorumState) format(clusterID string) string {
	var b strings.Builder
	line := func(name string, value any) { fmt.Fprintf(&b, "%-24s%v\n", name+":", value) }
	lag, lagMillis := q.maxFollowerLag()
	line("ClusterId", cli.EscapeControls(clusterID))
	line("LeaderId", q.LeaderId)
	line("LeaderEpoch", q.LeaderEpoch)
	line("HighWatermark", q.HighWatermark)
	line("MaxFollowerLag", lag)
	line("MaxFollowerLagTimeMs", lagMillis)
	line("CurrentVoters", q.formatReplicas(q.CurrentVoters))
	line("CurrentObservers", q.formatReplicas(q.Observers))
	return b.String()
}

// formatReplicas returns a JSON array with the spacing of Kafka's tool, which scripts match.
func (q *quorumState) formatReplicas(replicas []protocol.DescribeQuorumReplicaState) string {
	var objects []string
	for _, r := range replicas {
		fields := fmt.Sprintf(`"id": %d`, r.ReplicaId)
		if !r.ReplicaDirectoryId.IsZero() {
			fields += fmt.Sprintf(`, "directoryId": %q`, r.ReplicaDirectoryId)
		}
		var endpoints []string
		for _, endpoint := range q.endpoints[r.ReplicaId] {
			endpoints = append(endpoints, strconv.Quote(endpoint))
		}
		if len(endpoints) > 0 {
			fields += `, "endpoints": [` + strings.Join(endpoints, ", ") + "]"
		}
		objects = append(objects, "{"+fields+"}")
	}
	return "[" + strings.Join(objects, ", ") + "]"
}

// quorumStateView is the JSON form of a quorumState.
type quorumStateView struct {
	ClusterID        string              `json:"cluster"`
	Leader           int32               `json:"leader"`
	LeaderEpoch      int32               `json:"leader_epoch"`
	HighWatermark    int64               `json:"high_watermark"`
	MaxFollowerLag   int64               `json:"max_follower_lag"`
	MaxFollowerLagMs int64               `json:"max_follower_lag_ms"`
	Voters           []quorumReplicaView `json:"voters"`
	Observers        []quorumReplicaView `json:"observers"`
}

type quorumReplicaView struct {
	ID          int32    `json:"id"`
	DirectoryID string   `json:"directory_id,omitempty"`
	End         int64    `json:"end"`
	Endpoints   []string `json:"endpoints"`
}

func (q *quorumState) view(clusterID string) quorumStateView {
	replicas := func(all []protocol.DescribeQuorumReplicaState) []quorumReplicaView {
		views := make([]quorumReplicaView, len(all))
		for i, r := range all {
			views[i] = quorumReplicaView{ID: r.ReplicaId, End: r.LogEndOffset, Endpoints: cli.NonNil(q.endpoints[r.ReplicaId])}
			if !r.ReplicaDirectoryId.IsZero() {
				views[i].DirectoryID = r.ReplicaDirectoryId.String()
			}
		}
		return views
	}
	lag, lagMillis := q.maxFollowerLag()
	return quorumStateView{clusterID, q.LeaderId, q.LeaderEpoch, q.HighWatermark, lag, lagMillis, replicas(q.CurrentVoters), replicas(q.Observers)}
}
