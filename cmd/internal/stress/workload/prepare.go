package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
	"barnabas/linearizability"
)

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

// Prepare creates the topics, and tries one operation of each workload. Cleanup is
// needed even if it fails.
func (r *Recorder) Prepare(ctx context.Context) error {
	if err := r.retry(ctx, r.describeCluster); err != nil {
		return fmt.Errorf("describing the cluster: %w", err)
	}
	var supported []string
	for _, workload := range Names {
		isImplied := workload == Producers || workload == Transactions && r.runs(ExactlyOnce)
		if !isImplied && !r.runs(workload) {
			continue
		}
		err := r.retry(ctx, func(ctx context.Context) error { return r.prepareWorkload(ctx, workload) })
		switch {
		case err == nil:
			supported = append(supported, workload)
		case workload == Producers || ctx.Err() != nil:
			return fmt.Errorf("preparing the workload %s: %w", workload, err)
		default:
			r.omit(workload, err)
		}
	}
	r.Workloads = supported
	r.prepareTrials(ctx)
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

// requirements has what each workload needs: a request version, and perhaps a feature or topic configs.
var requirements = map[string]struct {
	key     kmsg.Key
	version int16
	feature string
	configs map[string]string
}{
	Producers:      {key: kmsg.Produce, version: 3}, // with headers
	ClassicGroups:  {key: kmsg.JoinGroup},
	ConsumerGroups: {key: kmsg.ConsumerGroupHeartbeat, version: 1, feature: "group.version"},
	Transactions:   {key: kmsg.EndTxn},
	Compaction:     {key: kmsg.InitProducerID, configs: compactionConfigs},
	ShareGroups:    {key: kmsg.ShareFetch, version: 1, feature: "share.version"},
	ExactlyOnce:    {key: kmsg.OffsetFetch, version: stableOffsetsVersion},
}

func (r *Recorder) requireVersion(key kmsg.Key, version int16) error {
	if highest, ok := r.maxVersions[key.Int16()]; !ok || highest < version {
		return unsupportedError{fmt.Errorf("the cluster does not support %s v%d", key.Name(), version)}
	}
	return nil
}

func (r *Recorder) prepareWorkload(ctx context.Context, workload string) (err error) {
	needed := requirements[workload]
	if err := r.requireVersion(needed.key, needed.version); err != nil {
		return err
	}
	if workload == ExactlyOnce && r.transacted == nil {
		return unsupportedError{errors.New("it needs the workload " + Transactions)}
	}
	if needed.feature != "" && r.features[needed.feature] == 0 {
		return unsupportedError{fmt.Errorf("the feature %s is not enabled", needed.feature)}
	}
	if slices.Contains(coordinated, workload) {
		if _, err := r.findCoordinator(ctx, workload); err != nil {
			return err
		}
	}
	if partitions := r.topicOf(workload); partitions != nil && *partitions == nil {
		*partitions, err = r.createTopic(ctx, workload, needed.configs)
		if err != nil {
			return err
		}
	}
	switch workload {
	case Producers:
		return r.probeProducers(ctx)
	case Transactions:
		return r.probeTransaction(ctx, r.transacted[0])
	case ExactlyOnce:
		return r.probeTransaction(ctx, r.outputs[0])
	case Compaction:
		return r.probeTopic(ctx, r.compacted[0])
	case ShareGroups:
		return r.prepareShareGroup(ctx)
	}
	return r.probeGroup(ctx, workload)
}

// topicOf returns the field with a workload's partitions, or nil if it has no topic.
func (r *Recorder) topicOf(workload string) *[]*partition {
	return map[string]*[]*partition{
		Producers: &r.plain, Transactions: &r.transacted, Compaction: &r.compacted, ExactlyOnce: &r.outputs,
	}[workload]
}

// omit leaves a workload out. The run can still pass only if the cluster lacks or denies it.
func (r *Recorder) omit(workload string, err error) {
	r.Omitted[workload] = err.Error()
	if partitions := r.topicOf(workload); partitions != nil {
		*partitions = nil
	}
	if !isUnsupported(err) {
		r.addDoubt("the workload %s has never worked: %v", workload, err)
	}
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
