package transaction

import (
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

const stateTopic = "__transaction_state"

// checkCoordinators fails unless every transactional ID has a coordinator. ListTransactions asks only
// the live brokers, and silently omits the IDs of a partition without a leader.
func checkCoordinators(s *client.Session) error {
	topics, err := s.Admin.ListTopicsWithInternal(s.Ctx, stateTopic)
	if errors.As(err, new(*kadm.AuthError)) {
		return checkNoBrokerIsOffline(s)
	}
	if err != nil {
		return err
	}
	if err := topics[stateTopic].Err; err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return client.TopicError(stateTopic, err, "")
	}
	for _, p := range topics[stateTopic].Partitions.Sorted() {
		if p.Leader < 0 {
			return fmt.Errorf("%s[%d] has no leader, so its transactions are unknown; see barnabas cluster status",
				stateTopic, p.Partition)
		}
	}
	return nil
}

// checkNoBrokerIsOffline is checkCoordinators for a user who may not describe the state topic.
func checkNoBrokerIsOffline(s *client.Session) error {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.IncludeFencedBrokers = true
	response, err := request.RequestWith(s.Ctx, s.Client)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(response.Brokers, func(b kmsg.DescribeClusterResponseBroker) bool { return b.IsFenced }) {
		return fmt.Errorf("a broker is offline, so transactions may be unknown; ruling that out needs Describe on %s", stateTopic)
	}
	return nil
}
