package workload

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The roles that a fault can target.
const (
	Leader      = "leader"
	Coordinator = "coordinator"
	Controller  = "controller"
)

// Roles lists all roles.
var Roles = []string{Leader, Coordinator, Controller}

// coordinated lists the workloads that have a coordinator.
var coordinated = []string{ClassicGroups, ConsumerGroups, Transactions, ShareGroups, ExactlyOnce}

// Node is a broker or a controller. Host is "" if the cluster does not tell its address.
type Node struct {
	ID, Port int32
	Host     string
}

// HasRole reports whether the running workloads use a node in the role.
func (r *Recorder) HasRole(role string) bool {
	return role != Coordinator || slices.ContainsFunc(coordinated, r.runs)
}

// Locate returns a random node that has the role now. HasRole must be true.
func (r *Recorder) Locate(ctx context.Context, role string) (node Node, err error) {
	err = r.retry(ctx, func(ctx context.Context) error {
		metadata, err := kadm.NewClient(r.admin).BrokerMetadata(ctx)
		if err != nil {
			return err
		}
		_, hasQuorum := r.maxVersions[kmsg.DescribeQuorum.Int16()]
		switch {
		case role == Leader:
			node = Node{ID: r.stateOf(choose(r.partitions())).Leader}
		case role == Coordinator:
			running := slices.DeleteFunc(slices.Clone(coordinated), func(w string) bool { return !r.runs(w) })
			node, err = r.findCoordinator(ctx, choose(running))
		case hasQuorum: // with KRaft, Metadata names a random broker as the controller
			node, err = r.findQuorumLeader(ctx)
		default:
			node = Node{ID: metadata.Controller}
		}
		if err == nil && node.ID < 0 {
			return errors.New("no node has that role")
		}
		for _, b := range metadata.Brokers {
			if b.NodeID == node.ID {
				node.Host, node.Port = b.Host, b.Port
			}
		}
		return err
	})
	return node, err
}

func choose[T any](all []T) T { return all[rand.N(len(all))] }

func (r *Recorder) findCoordinator(ctx context.Context, workload string) (Node, error) {
	if workload == Transactions {
		return r.findCoordinatorOf(ctx, r.transactionalID(workload, 0), transactionCoordinator)
	}
	return r.findCoordinatorOf(ctx, r.name(workload), groupCoordinator)
}

func (r *Recorder) findCoordinatorOf(ctx context.Context, key string, kind destination) (Node, error) {
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.CoordinatorKey, request.CoordinatorType = key, int8(kind)
	response, err := request.RequestWith(ctx, cancelable{r.admin})
	if err != nil {
		return Node{}, err
	}
	return Node{response.NodeID, response.Port, response.Host}, responseError(response.ErrorCode, response.ErrorMessage)
}

func (r *Recorder) findQuorumLeader(ctx context.Context) (Node, error) {
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{
		{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
	}
	node := Node{ID: -1}
	response, err := request.RequestWith(ctx, cancelable{r.admin})
	if err != nil {
		return node, err
	}
	for _, t := range response.Topics {
		if len(t.Partitions) == 1 && t.Partitions[0].ErrorCode == 0 {
			node.ID = t.Partitions[0].LeaderID
		}
	}
	for _, n := range response.Nodes {
		if n.NodeID == node.ID && len(n.Listeners) > 0 {
			node.Host, node.Port = n.Listeners[0].Host, int32(n.Listeners[0].Port)
		}
	}
	return node, responseError(response.ErrorCode, response.ErrorMessage)
}
