package workload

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

	"barnabas/cmd/barnabas/internal/client"
	"barnabas/linearizability"
)

// FixedConfigs keep the cluster's defaults from deleting records, which would look like a loss.
var FixedConfigs = map[string]string{"cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": "259200000"}

// unsupportedError means that the cluster lacks a feature, or denies it to this client.
type unsupportedError struct{ error }

func isUnsupported(err error) bool { return errors.As(err, &unsupportedError{}) }

// responseError returns nil, an error that may pass, or an unsupportedError.
func responseError(code int16, message *string) error {
	err := client.ResponseError(code, message)
	if err == nil || kerr.IsRetriable(kerr.ErrorForCode(code)) || code == kerr.UnknownServerError.Code {
		return err
	}
	return unsupportedError{err}
}

// Prepare finds out which workloads the cluster supports, and creates their topics. Cleanup is
// needed even if it fails.
func (r *Recorder) Prepare(ctx context.Context) error {
	if err := r.retry(ctx, r.describeCluster); err != nil {
		return fmt.Errorf("describing the cluster: %w", err)
	}
	var supported []string
	for _, workload := range Names {
		if workload != Producers && !r.runs(workload) {
			continue
		}
		err := r.retry(ctx, func(ctx context.Context) error { return r.prepareWorkload(ctx, workload) })
		switch {
		case err == nil:
			supported = append(supported, workload)
		case isUnsupported(err) && workload != Producers:
			r.Omitted[workload] = err.Error()
		default:
			return fmt.Errorf("preparing the workload %s: %w", workload, err)
		}
	}
	r.Workloads = supported
	for _, p := range r.plain {
		r.recording.History.AddPartition(linearizability.Partition{Name: p.name})
	}
	err := r.retry(ctx, func(ctx context.Context) error {
		r.sampleMetadata(ctx)
		return r.checkPartitions(func(s partitionState) bool { return s.Leader >= 0 })
	})
	r.Configs, _ = describeConfigs(ctx, r.admin.Broker(int(r.stateOf(r.plain[0]).Leader)), kmsg.ConfigResourceTypeTopic, r.name(Producers)) // only for hints
	return err
}

func (r *Recorder) describeCluster(ctx context.Context) error {
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "barnabas-stress", "1"
	response, err := request.RequestWith(ctx, r.admin)
	if err != nil {
		return err
	}
	r.maxVersions, r.features = map[int16]int16{}, map[string]int16{}
	for _, key := range response.ApiKeys {
		r.maxVersions[key.ApiKey] = key.MaxVersion
	}
	for _, feature := range response.FinalizedFeatures {
		r.features[feature.Name] = feature.MaxVersionLevel
	}
	r.LegacyTransactions = r.LegacyTransactions || r.features["transaction.version"] < 2
	metadata, err := kadm.NewClient(r.admin).BrokerMetadata(ctx)
	r.ReplicationFactor = cmp.Or(r.ReplicationFactor, int16(min(3, len(metadata.Brokers))))
	return cmp.Or(err, kerr.ErrorForCode(response.ErrorCode))
}

// requirements has a request version that each workload needs, and a feature if it has one.
var requirements = map[string]struct {
	key     kmsg.Key
	version int16
	feature string
}{
	Producers:      {kmsg.CreateTopics, 0, ""},
	ClassicGroups:  {kmsg.JoinGroup, 0, ""},
	ConsumerGroups: {kmsg.ConsumerGroupHeartbeat, 1, "group.version"},
	Transactions:   {kmsg.EndTxn, 0, ""},
	Compaction:     {kmsg.InitProducerID, 0, ""},
	ShareGroups:    {kmsg.ShareFetch, 1, "share.version"},
}

func (r *Recorder) prepareWorkload(ctx context.Context, workload string) (err error) {
	needed := requirements[workload]
	if version, ok := r.maxVersions[needed.key.Int16()]; !ok || version < needed.version {
		return unsupportedError{fmt.Errorf("the cluster does not support %s v%d", needed.key.Name(), needed.version)}
	}
	if needed.feature != "" && r.features[needed.feature] == 0 {
		return unsupportedError{fmt.Errorf("the feature %s is not enabled", needed.feature)}
	}
	if slices.Contains(coordinated, workload) {
		if _, err := r.findCoordinator(ctx, workload); err != nil {
			return err
		}
	}
	switch workload {
	case Producers:
		r.plain, err = r.createTopic(ctx, workload, nil)
	case Transactions:
		r.transacted, err = r.createTopic(ctx, workload, nil)
	case Compaction:
		r.compacted, err = r.createTopic(ctx, workload, compactionConfigs)
	case ShareGroups:
		err = r.prepareShareGroup(ctx)
	}
	return err
}

func (r *Recorder) createTopic(ctx context.Context, workload string, defaults map[string]string) ([]*partition, error) {
	topic := kmsg.CreateTopicsRequestTopic{
		Topic: r.name(workload), NumPartitions: r.Partitions, ReplicationFactor: r.ReplicationFactor,
	}
	configs := maps.Clone(FixedConfigs)
	maps.Copy(configs, defaults)
	maps.Copy(configs, r.TopicConfigs)
	for name, value := range configs {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	r.createdTopics[topic.Topic] = true // a request without a response may have created it
	response, err := request.RequestWith(ctx, r.admin)
	if err != nil {
		return nil, err
	}
	for _, t := range response.Topics {
		// The prefix is fresh, so only an earlier attempt can have created the topic.
		if err := responseError(t.ErrorCode, t.ErrorMessage); err != nil && t.ErrorCode != kerr.TopicAlreadyExists.Code {
			if isUnsupported(err) {
				delete(r.createdTopics, topic.Topic)
			}
			return nil, err
		}
	}
	var partitions []*partition
	for index := range r.Partitions {
		partitions = append(partitions, newPartition(workload, topic.Topic, index))
	}
	return partitions, nil
}

func describeConfigs(ctx context.Context, broker kmsg.Requestor, kind kmsg.ConfigResourceType, name string) (map[string]string, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: name}}
	response, err := request.RequestWith(ctx, broker)
	if err != nil {
		return nil, err
	}
	configs := map[string]string{}
	for _, resource := range response.Resources {
		err = responseError(resource.ErrorCode, resource.ErrorMessage)
		for _, config := range resource.Configs {
			configs[config.Name] = client.StringOrEmpty(config.Value)
		}
	}
	return configs, err
}
