package schemalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	maxReplicas = 3
	// defaultReplicas requests the default factor, with which Barnabas adds replicas as brokers join.
	defaultReplicas = -1
	// segmentBytes is Kafka's minimum. Only closed segments are compacted, and barriers keep adding
	// records.
	segmentBytes = 1 << 20
	// maxBatchBytes is the default of max.message.bytes, rounded down. Other registries cannot be
	// expected to read larger records.
	maxBatchBytes = 1 << 20
)

// SetupError is a problem that only an operator can fix.
type SetupError struct{ Cause error }

func (e SetupError) Error() string { return e.Cause.Error() }
func (e SetupError) Unwrap() error { return e.Cause }

func setupErrorf(format string, args ...any) error { return SetupError{fmt.Errorf(format, args...)} }

// NeedsOperator reports whether retrying cannot fix err.
func NeedsOperator(err error) bool {
	for _, denial := range []error{
		kerr.TopicAuthorizationFailed, kerr.ClusterAuthorizationFailed, kerr.TransactionalIDAuthorizationFailed,
		kerr.SaslAuthenticationFailed, kerr.UnsupportedSaslMechanism, kerr.IllegalSaslState,
		kerr.InvalidTopicException, kerr.PolicyViolation,
	} {
		if errors.Is(err, denial) {
			return true
		}
	}
	return errors.As(err, new(SetupError))
}

// topicMetadata is what the registry needs from a Metadata response.
type topicMetadata struct {
	id         [16]byte
	leader     int32 // of partition 0, which has all records
	partitions int
}

// describeTopic bypasses the client's metadata cache.
func describeTopic(ctx context.Context, client *kgo.Client, topic string) (m topicMetadata, brokers int, err error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return m, 0, err
	}
	if len(response.Topics) != 1 {
		return m, 0, fmt.Errorf("metadata of topic %s: got %d topics", topic, len(response.Topics))
	}
	row := &response.Topics[0]
	if err := kerr.ErrorForCode(row.ErrorCode); err != nil {
		return m, len(response.Brokers), fmt.Errorf("topic %s: %w", topic, err)
	}
	m = topicMetadata{id: row.TopicID, leader: -1, partitions: len(row.Partitions)}
	for _, p := range row.Partitions {
		if p.Partition == 0 {
			m.leader = p.Leader
		}
	}
	return m, len(response.Brokers), nil
}

// checkPartitions rejects a topic on which other kinds of registries could not agree on an order.
func checkPartitions(ctx context.Context, client *kgo.Client, topic string) error {
	m, _, err := describeTopic(ctx, client, topic)
	if err == nil && m.partitions != 1 {
		return setupErrorf("topic %s has %d partitions, but must have one; --export-to copies its partition 0", topic, m.partitions)
	}
	return err
}

// missingTopic returns the replication factor for a topic that does not exist, or 0 if it exists.
// The controller confirms an absence, because a broker's metadata may be stale.
func missingTopic(ctx context.Context, client *kgo.Client, topic string) (replicas int16, err error) {
	_, brokers, err := describeTopic(ctx, client, topic)
	if !errors.Is(err, kerr.UnknownTopicOrPartition) {
		return 0, err
	}
	// While a cluster starts, its default says better than its live brokers how large it is.
	replicas = defaultReplicas
	if brokers >= maxReplicas {
		replicas = maxReplicas
	}
	results, err := kadm.NewClient(client).ValidateCreateTopics(ctx, 1, replicas, nil, topic)
	if err == nil {
		err = results[topic].Err
	}
	switch {
	case errors.Is(err, kerr.TopicAlreadyExists):
		return 0, nil
	case err != nil:
		return 0, fmt.Errorf("create topic %s: %w", topic, err)
	}
	factor := results[topic].ReplicationFactor
	if factor < maxReplicas && int(factor) >= brokers {
		return defaultReplicas, nil
	}
	return min(maxReplicas, max(factor, int16(min(brokers, maxReplicas)), 1)), nil
}

// createTopic succeeds also if another registry has just created the topic.
func createTopic(ctx context.Context, client *kgo.Client, topic string, replicas int16) error {
	configs := map[string]*string{
		"cleanup.policy":                 new("compact"),
		"unclean.leader.election.enable": new("false"),
		"segment.bytes":                  new(strconv.Itoa(segmentBytes)),
	}
	if replicas == maxReplicas { // a smaller topic keeps the default, which rises when the topic grows
		configs["min.insync.replicas"] = new("2")
	}
	_, err := kadm.NewClient(client).CreateTopic(ctx, 1, replicas, configs, topic)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("create topic %s: %w", topic, err)
	}
	return nil
}

func ensureTopic(ctx context.Context, client *kgo.Client, topic string) error {
	replicas, err := missingTopic(ctx, client, topic)
	if replicas == 0 {
		return err
	}
	return createTopic(ctx, client, topic, replicas)
}

// topicConfig holds the topic's configs that affect the registry.
type topicConfig struct {
	batchBytes      int32
	deleteRetention time.Duration // how long compaction keeps tombstones and transaction markers
	isRecovered     bool          // the cluster has continued from an earlier state
	recoveryClock   int32         // identifies its latest recovery
}

// recoveryClockConfig is described by Barnabas only on request. Other brokers ignore the name.
const recoveryClockConfig = "recovery.clock"

// describeConfigs returns the configs that checkConfig reads.
func describeConfigs(ctx context.Context, client *kgo.Client, topic string) ([]kmsg.DescribeConfigsResponseResourceConfig, error) {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		ConfigNames: []string{
			"cleanup.policy", "unclean.leader.election.enable", "max.message.bytes", "delete.retention.ms", recoveryClockConfig,
		},
	}}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return nil, err
	}
	if len(response.Resources) != 1 {
		return nil, fmt.Errorf("got %d resources", len(response.Resources))
	}
	return response.Resources[0].Configs, kerr.ErrorForCode(response.Resources[0].ErrorCode)
}

// checkConfig rejects a topic whose configs let it lose records.
func checkConfig(ctx context.Context, client *kgo.Client, topic string) (*topicConfig, error) {
	configs, err := describeConfigs(ctx, client, topic)
	if err != nil {
		return nil, fmt.Errorf("configs of topic %s: %w", topic, err)
	}
	c := &topicConfig{batchBytes: maxBatchBytes, deleteRetention: 24 * time.Hour}
	for _, config := range configs {
		value := *cmp.Or(config.Value, new(""))
		number, notNumber := strconv.ParseInt(value, 10, 64)
		switch key := config.Name; {
		case key == "cleanup.policy" && value != "compact":
			return nil, setupErrorf("topic %s has cleanup.policy=%s, which can delete schemas; set it to compact", topic, value)
		case key == "unclean.leader.election.enable" && value == "true":
			return nil, setupErrorf("topic %s has %s=true, which can lose schemas; set it to false", topic, key)
		case key == recoveryClockConfig && notNumber == nil:
			c.isRecovered, c.recoveryClock = true, int32(number&math.MaxInt32)
		case key == "max.message.bytes" && notNumber == nil:
			c.batchBytes = int32(min(number, maxBatchBytes))
		case key == "delete.retention.ms" && notNumber == nil:
			c.deleteRetention = min(c.deleteRetention, time.Duration(min(number, 1<<40))*time.Millisecond)
		}
	}
	return c, nil
}
