package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
)

// CoordinatorTopic is an internal topic whose leaders are coordinators. Only live brokers are asked
// for a listing, so it silently omits whatever belongs to a partition without a leader.
type CoordinatorTopic struct{ Name, Subject string }

// The topics of the coordinators that can be listed.
var (
	GroupsTopic       = CoordinatorTopic{"__consumer_offsets", "groups"}
	TransactionsTopic = CoordinatorTopic{"__transaction_state", "transactions"}
)

// ListGroups returns the groups that the user may describe.
func (a *Admin) ListGroups(ctx context.Context) (kadm.ListedGroups, error) {
	return a.ListGroupsByType(ctx, nil)
}

// ListGroupsByType is ListGroups for some group protocols. A broker that predates the filter lists all.
func (a *Admin) ListGroupsByType(ctx context.Context, types []string) (kadm.ListedGroups, error) {
	return listAtCoordinators(ctx, a, GroupsTopic, func() (kadm.ListedGroups, error) {
		return a.partialAdmin.ListGroupsByType(ctx, types)
	})
}

// ListTransactions returns the transactional IDs that the user may describe.
func (a *Admin) ListTransactions(ctx context.Context) (kadm.ListedTransactions, error) {
	return listAtCoordinators(ctx, a, TransactionsTopic, func() (kadm.ListedTransactions, error) {
		return a.partialAdmin.ListTransactions(ctx, nil, nil)
	})
}

// DescribeTransactions describes exactly the given transactional IDs. An ID that does not exist is not
// missing: it has TRANSACTIONAL_ID_NOT_FOUND as its Err.
func (a *Admin) DescribeTransactions(ctx context.Context, ids ...string) (kadm.DescribedTransactions, error) {
	return RetryAtCoordinator(ctx, a, func() (kadm.DescribedTransactions, error) { return a.describeTransactions(ctx, ids) })
}

func (a *Admin) describeTransactions(ctx context.Context, ids []string) (kadm.DescribedTransactions, error) {
	all, missing := make(kadm.DescribedTransactions), &IncompleteError{}
	for batch := range slices.Chunk(ids, maxNamesPerRequest) {
		part, err := a.partialAdmin.DescribeTransactions(ctx, batch...)
		if err := missing.addShards(err); err != nil {
			return nil, err
		}
		for _, t := range part.Sorted() {
			if all[t.TxnID] = t; t.Err != nil && !errors.Is(t.Err, kerr.TransactionalIDNotFound) {
				missing.Add("transaction "+cli.SafeName(t.TxnID), t.Err)
			}
		}
	}
	return all, missing.OrNil()
}

// listAtCoordinators calls list, which asks every live broker. The result is complete only if each
// partition of the topic had the same leader before and after: a coordinator that moves in between
// may be missing from the responses of both its brokers.
func listAtCoordinators[T any](ctx context.Context, a *Admin, topic CoordinatorTopic, list func() (T, error)) (T, error) {
	return Retry(ctx, a.Timeout, func() (none T, _ error) {
		before, errBefore := a.describeCoordinators(ctx, topic)
		if errBefore != nil && !IsIncomplete(errBefore) {
			return none, errBefore
		}
		missing := &IncompleteError{}
		all, err := list()
		if err := missing.addShards(err); err != nil {
			return none, err
		}
		after, errAfter := a.describeCoordinators(ctx, topic)
		if len(before) > 0 && !maps.Equal(before, after) {
			missing.addDescribed(fmt.Sprintf("the coordinators of %s keep moving", topic.Subject), kerr.NotCoordinator)
		}
		return all, cmp.Or(errAfter, missing.OrNil(), errBefore)
	})
}

// leadership identifies a term of a partition's leader.
type leadership struct{ leader, epoch int32 }

// describeCoordinators returns the leaders of the topic, which has none until it is first used. Its
// error is an *IncompleteError if a partition has no leader, or may have none.
func (a *Admin) describeCoordinators(ctx context.Context, topic CoordinatorTopic) (map[int32]leadership, error) {
	request := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic.Name}}} // bypasses kadm's cache
	response, err := request.RequestWith(ctx, a.client)
	if err != nil {
		return nil, err
	}
	leaders, missing := make(map[int32]leadership), &IncompleteError{}
	for _, t := range response.Topics {
		switch err := kerr.ErrorForCode(t.ErrorCode); {
		case IsDenied(err):
			return nil, a.checkNoBrokerIsOffline(ctx, topic)
		case errors.Is(err, kerr.LeaderNotAvailable): // it is being created
		case err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition):
			return nil, TopicError(topic.Name, err, "")
		}
		for _, p := range t.Partitions {
			if leaders[p.Partition] = (leadership{p.Leader, p.LeaderEpoch}); p.Leader < 0 {
				missing.addDescribed(fmt.Sprintf("%s[%d] has no leader, so its %s are unknown; see barnabas cluster status",
					topic.Name, p.Partition, topic.Subject), kerr.CoordinatorNotAvailable)
			}
		}
	}
	return leaders, missing.OrNil()
}

// checkNoBrokerIsOffline is describeCoordinators for a user who may not describe the topic.
func (a *Admin) checkNoBrokerIsOffline(ctx context.Context, topic CoordinatorTopic) error {
	id, err := a.findOfflineBroker(ctx)
	if err != nil || id < 0 {
		return err
	}
	missing := &IncompleteError{}
	missing.addDescribed(fmt.Sprintf("broker %d is offline, so %s may be unknown; ruling that out needs Describe on %s",
		id, topic.Subject, topic.Name), kerr.CoordinatorNotAvailable)
	return missing
}

// CheckAllBrokersAreLive returns an error if ListBrokers omits a registered broker.
func (a *Admin) CheckAllBrokersAreLive(ctx context.Context) error {
	id, err := a.findOfflineBroker(ctx)
	if err != nil || id < 0 {
		return err
	}
	return fmt.Errorf("broker %d: %w", id, errOffline)
}

// findOfflineBroker returns -1 if there is none. Before 4.0, Kafka shows one only as a replica.
func (a *Admin) findOfflineBroker(ctx context.Context) (int32, error) {
	const firstVersionWithFenced = 2
	request := kmsg.NewPtrDescribeClusterRequest()
	request.IncludeFencedBrokers = true
	response, err := request.RequestWith(ctx, a.client)
	if err == nil && response.ErrorCode == 0 && response.Version >= firstVersionWithFenced {
		for _, b := range response.Brokers {
			if b.IsFenced {
				return b.NodeID, nil
			}
		}
		return -1, nil
	}
	metadata, err := a.Metadata(ctx)
	offline, live := int32(-1), metadata.Brokers.NodeIDs()
	metadata.Topics.EachPartition(func(p kadm.PartitionDetail) {
		for _, id := range p.Replicas {
			if !slices.Contains(live, id) {
				offline = max(offline, id)
			}
		}
	})
	return offline, err
}
