package cluster

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

// Metadata responses list only unfenced brokers. A fenced broker is inferred from the replica
// lists, and DescribeQuorum gives the time of its last metadata fetch.

// stateFenced is the state shown for a fenced broker.
const stateFenced = "gone"

// addFencedBrokers adds the brokers that hold replicas but are missing from the broker list.
func addFencedBrokers(members []brokerStatus, topics kadm.TopicDetails) []brokerStatus {
	for _, topic := range topics.Sorted() {
		for _, x := range topic.Partitions.Sorted() {
			for _, id := range x.Replicas {
				if !slices.ContainsFunc(members, func(m brokerStatus) bool { return m.Broker == id }) {
					members = append(members, brokerStatus{Broker: id, Error: stateFenced})
				}
			}
		}
	}
	return members
}

func (m brokerStatus) isFenced() bool { return m.Error == stateFenced }

// fencedTimeout is how long a fenced broker may take to respond. Most are down.
const fencedTimeout = time.Second

// askFencedBrokers adds the blocked states of the fenced brokers that still run, which say why they
// are fenced. Errors are ignored, because those brokers are already shown as gone.
func (v *clusterStatus) askFencedBrokers(conn *client.Conn, f client.ClusterFlags) {
	const fencedBrokersSince = 2
	if conn.MaxVersions[protocol.KeyDescribeCluster] < fencedBrokersSince || !slices.ContainsFunc(v.brokers, brokerStatus.isFenced) {
		return
	}
	request := protocol.NewDescribeClusterRequest()
	request.IncludeFencedBrokers, f.ConnTimeout = true, fencedTimeout
	response, err := conn.Request(request)
	if err != nil {
		return
	}
	cluster, _ := response.(*protocol.DescribeClusterResponse)
	for _, b := range cluster.Brokers {
		i := slices.IndexFunc(v.brokers, func(m brokerStatus) bool { return m.Broker == b.BrokerId && m.isFenced() })
		if i < 0 {
			continue
		}
		fenced, err := f.ConnectTo(net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
		if err != nil {
			continue
		}
		var reported brokerStatus
		_ = reported.describeStorage(fenced)
		fenced.Close()
		// What it says about partitions is based on old metadata.
		v.brokers[i].Blocked = slices.DeleteFunc(reported.Blocked, func(x blockage) bool { return x.Topic != "" })
	}
}

// uncachedMetadata replaces the client's cached metadata, and returns it.
func uncachedMetadata(ctx context.Context, s *client.Session) (kadm.Metadata, error) {
	ctx, cancel := context.WithTimeout(ctx, client.BriefTimeout)
	defer cancel()
	if _, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, s.Client); err != nil {
		return kadm.Metadata{}, err
	}
	return s.Admin.Metadata(ctx)
}

// recordFencedBrokers records when each fenced broker last fetched metadata. A controller that was
// elected later does not know the time.
func (v *clusterStatus) recordFencedBrokers(row *protocol.DescribeQuorumResponsePartitionData) {
	for i := range v.brokers {
		m := &v.brokers[i]
		if m.Error != stateFenced {
			continue
		}
		v.markFencedVoter(m.Broker)
		for _, r := range slices.Concat(row.CurrentVoters, row.Observers) {
			if r.ReplicaId == m.Broker && r.LastFetchTimestamp > 0 {
				m.FencedSince = time.UnixMilli(r.LastFetchTimestamp).UTC().Format(time.RFC3339)
			}
		}
	}
}

// markFencedVoter marks the voter of a fenced broker as unresponsive once it has missed a fetch,
// without waiting for voterFetchTimeout.
func (v *clusterStatus) markFencedVoter(id int32) {
	for i := range v.voters {
		if x := &v.voters[i]; x.Voter == id && x.sinceFetch > time.Second {
			x.State = voterUnresponsive
		}
	}
}

// state returns the broker's STATE column.
func (m *brokerStatus) state() string {
	switch {
	case m.Error == "":
		return "reached"
	case m.FencedSince != "":
		return stateFenced + " since " + m.FencedSince
	}
	return m.Error
}

// writeUnreachable names the brokers that are in an ISR and can't be reached from here. Either they
// have just crashed and the controller has yet to fence them, or only this client can't reach them.
func (v *clusterStatus) writeUnreachable(b *strings.Builder) {
	for _, m := range v.brokers {
		if m.Error != "" && m.Error != stateFenced && m.InSync > 0 {
			fmt.Fprintf(b, "broker %d is unreachable from here, but the controller has it in the ISR of %s\n",
				m.Broker, cli.Pluralize(m.InSync, "partition"))
		}
	}
}
