package workload

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The topic configs that decide which records a cluster may remove.
const (
	CleanupPolicy  = "cleanup.policy"
	retentionBytes = "retention.bytes"
	retentionMs    = "retention.ms"
)

// keepingConfigs keep the cluster's defaults from deleting records, which would look like a loss.
var keepingConfigs = map[string]string{CleanupPolicy: "delete", retentionBytes: "-1", retentionMs: "259200000"}

// configFallbacks lists which keepingConfigs to omit, in the order of the attempts. A policy need
// not say which config it rejects.
var configFallbacks = [][]string{
	nil, {retentionBytes}, {retentionMs}, {retentionBytes, retentionMs}, {retentionBytes, retentionMs, CleanupPolicy},
}

// createTopic creates a workload's topic with the required configs, and as many keepingConfigs as
// the cluster accepts.
func (r *Recorder) createTopic(ctx context.Context, workload string, required map[string]string) ([]*partition, error) {
	topic := r.name(workload)
	var configs map[string]string
	err := r.requireVersion(kmsg.CreateTopics, 0)
	if err == nil {
		configs, err = r.negotiateTopic(ctx, topic, required)
	} else if len(required)+len(r.TopicConfigs) == 0 {
		err = r.autoCreateTopic(ctx, topic)
	}
	if err == nil && configs[CleanupPolicy] == "" {
		err = r.requireNoCompaction(ctx, topic)
	}
	if err != nil {
		return nil, err
	}
	var partitions []*partition
	for index := range r.Partitions {
		p := newPartition(workload, topic, index)
		p.mayExpire = configs[retentionBytes] != keepingConfigs[retentionBytes] || configs[retentionMs] != keepingConfigs[retentionMs]
		partitions = append(partitions, p)
	}
	return partitions, nil
}

// negotiateTopic returns the configs with which it has created the topic.
func (r *Recorder) negotiateTopic(ctx context.Context, topic string, required map[string]string) (configs map[string]string, err error) {
	if configs, exists := r.topicConfigs[topic]; exists {
		return configs, nil
	}
	for _, omitted := range configFallbacks {
		configs = maps.Clone(keepingConfigs)
		for _, name := range omitted {
			delete(configs, name)
		}
		maps.Copy(configs, required)
		maps.Copy(configs, r.TopicConfigs)
		// A retry keeps the configs, because a request without a response may have applied them.
		err = r.retry(ctx, func(ctx context.Context) error { return r.requestTopic(ctx, topic, configs) })
		if !isUnsupported(err) {
			break
		}
	}
	if err == nil {
		r.topicConfigs[topic] = configs
	}
	return configs, err
}

func (r *Recorder) requestTopic(ctx context.Context, name string, configs map[string]string) error {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: r.Partitions, ReplicationFactor: r.ReplicationFactor}
	for name, value := range configs {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: name, Value: &value})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	r.createdTopics[name] = true // a request without a response may have created it
	response, err := request.RequestWith(ctx, r.admin)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		// The prefix is fresh, so only an earlier attempt can have created the topic.
		if t.ErrorCode != kerr.TopicAlreadyExists.Code {
			err = responseError(t.ErrorCode, t.ErrorMessage)
		}
	}
	if isUnsupported(err) {
		delete(r.createdTopics, name)
	}
	return err
}

// autoCreateTopic is for clusters without CreateTopics. The run uses no more partitions than it gets.
func (r *Recorder) autoCreateTopic(ctx context.Context, topic string) error {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{{Topic: &topic}}, true
	response, err := request.RequestWith(ctx, r.admin)
	if err != nil {
		return err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) == 0 {
		return errors.New("the cluster does not support CreateTopics, and has not created the topic automatically")
	}
	partitions := response.Topics[0].Partitions
	r.createdTopics[topic] = true
	r.Partitions, r.ReplicationFactor = min(r.Partitions, int32(len(partitions))), int16(len(partitions[0].Replicas))
	return nil
}

// requireNoCompaction checks the effective policy, if the cluster tells it.
func (r *Recorder) requireNoCompaction(ctx context.Context, topic string) error {
	if r.requireVersion(kmsg.DescribeConfigs, 0) != nil {
		return nil
	}
	effective, err := describeConfigs(ctx, r.admin, kmsg.ConfigResourceTypeTopic, topic)
	if policy := effective[CleanupPolicy]; strings.Contains(policy, "compact") {
		return unsupportedError{fmt.Errorf("the cluster enforces %s=%s", CleanupPolicy, policy)}
	}
	if isUnsupported(err) {
		return nil
	}
	return err
}
