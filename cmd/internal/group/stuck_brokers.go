package group

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/monitor"
	"barnabas/core/api"
)

// noReportError means that the cluster is unreachable or does not report share partitions. A denied
// request is not such an error.
type noReportError struct{ error }

// queryBrokers returns a group's share partitions on the brokers that respond, and the others'
// errors.
func queryBrokers(f *client.ClusterFlags, group string) (all []monitor.SharePartition, errs error) {
	s, err := f.OpenSession()
	if err != nil {
		return nil, noReportError{err}
	}
	defer s.Close()
	brokers, err := s.Admin.BrokerMetadata(s.Ctx)
	if err != nil {
		return nil, err
	}
	for _, id := range brokers.Brokers.NodeIDs() {
		partitions, err := queryBroker(s, id, group)
		if errors.Is(err, kerr.GroupAuthorizationFailed) {
			return nil, groupError(group, err)
		}
		if all = append(all, partitions...); err != nil {
			errs = errors.Join(errs, fmt.Errorf("broker %d: %w", id, client.ExplainUnavailable(err)))
		}
	}
	return all, errs
}

// queryBroker returns the share partitions of a group that one broker leads.
func queryBroker(s *client.Session, id int32, group string) (all []monitor.SharePartition, err error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: group, ConfigNames: []string{api.SharePartitionsKey},
	}}
	response, err := request.RequestWith(s.Ctx, s.Broker(int(id)))
	if err != nil {
		return nil, err
	}
	var entries []kmsg.DescribeConfigsResponseResourceConfig
	for _, result := range response.Resources {
		// Before Kafka 4.0, groups are an invalid resource type.
		if err := kerr.ErrorForCode(result.ErrorCode); err != nil && !errors.Is(err, kerr.InvalidRequest) {
			return nil, err
		}
		entries = result.Configs
	}
	if len(entries) == 0 || entries[0].Name != api.SharePartitionsKey {
		return nil, noReportError{errors.New("does not report delivery counts; for an earlier release of Barnabas, use --monitor")}
	}
	for _, entry := range entries[1:] {
		stats, err := api.ParseSharePartition(group, client.StringOrEmpty(entry.Value))
		if err != nil {
			return nil, err
		}
		all = append(all, monitor.NewSharePartition(&stats))
	}
	return all, nil
}
