package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// leadersMinAge keeps many failing partitions from each requesting the metadata of all.
const leadersMinAge = 50 * time.Millisecond

// target is a topic in a running cluster; topic copy also reads its source through one.
// Its methods make one attempt, and may be called
// concurrently.
type target struct {
	session *client.Session
	name    string

	mu        sync.Mutex
	leaders   layout // the cache of leaderOf
	refreshed time.Time
}

// layout is a topic's metadata. It is zero if the topic does not exist.
type layout struct {
	cluster  string
	id       [16]byte
	leaders  []int32 // by partition
	replicas int16

	assignments [][]int32 // the replicas, by partition
	operations  int32     // what the client may do with the topic, as in Metadata
}

// checkAllowed returns an error if the broker has said that the client lacks one of these permissions.
func (l layout) checkAllowed(topic string, operations ...kmsg.ACLOperation) error {
	for _, operation := range operations {
		if l.operations > 0 && l.operations&(1<<operation) == 0 {
			return fmt.Errorf("topic %q: %w", topic, withMessage(kerr.TopicAuthorizationFailed, "the command needs "+operation.String()))
		}
	}
	return nil
}

func (l layout) exists() bool { return len(l.leaders) > 0 }

// targetState is what a run finds in the cluster.
type targetState struct {
	layout
	offsets []offsetRange // by partition
	configs describedConfigs
}

func (s *targetState) stamp() stamp { return parseStamp(s.configs.overrides()[stampConfig]) }

// firstWithRecords returns a partition that has records, or -1.
func (s *targetState) firstWithRecords() int {
	return slices.IndexFunc(s.offsets, func(r offsetRange) bool { return r.end > r.start })
}

func (t *target) readLayout(ctx context.Context) (l layout, err error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &t.name}}
	request.IncludeTopicAuthorizedOperations = true
	response, err := request.RequestWith(ctx, t.session)
	if err != nil {
		return l, err
	}
	l.cluster = client.StringOrEmpty(response.ClusterID)
	for _, topic := range response.Topics {
		l.operations = topic.AuthorizedOperations
		if topic.ErrorCode == kerr.UnknownTopicOrPartition.Code {
			return l, nil
		}
		l.id, l.leaders = topic.TopicID, make([]int32, len(topic.Partitions))
		l.assignments = make([][]int32, len(topic.Partitions))
		for _, p := range topic.Partitions {
			if p.Partition >= 0 && int(p.Partition) < len(l.leaders) {
				l.leaders[p.Partition], l.replicas = p.Leader, max(l.replicas, int16(len(p.Replicas)))
				l.assignments[p.Partition] = p.Replicas
			}
		}
		err = withMessage(kerr.ErrorForCode(topic.ErrorCode), "")
	}
	return l, err
}

// describe reads the configs after the offsets. So if it finds all records and no stamp, the run
// that wrote them has finished.
func (t *target) describe(ctx context.Context) (*targetState, error) {
	l, err := t.readLayout(ctx)
	s := &targetState{layout: l}
	if err != nil || !l.exists() {
		return s, err
	}
	starts, err := t.session.Admin.ListStartOffsets(ctx, t.name)
	if err != nil {
		return nil, err
	}
	ends, err := t.session.Admin.ListEndOffsets(ctx, t.name)
	if err != nil {
		return nil, err
	}
	for index := range int32(len(l.leaders)) {
		start, hasStart := starts.Lookup(t.name, index)
		end, hasEnd := ends.Lookup(t.name, index)
		if !hasStart || !hasEnd {
			end.Err = kerr.LeaderNotAvailable
		}
		if err := cmp.Or(start.Err, end.Err); err != nil {
			return nil, fmt.Errorf("partition %s-%d: %w", t.name, index, withMessage(err, ""))
		}
		s.offsets = append(s.offsets, offsetRange{start.Offset, end.Offset})
	}
	described, err := t.session.Admin.DescribeTopicConfigs(ctx, t.name)
	if err != nil {
		return nil, err
	}
	topic, err := described.On(t.name, nil)
	s.configs = topic.Configs
	return s, withMessage(cmp.Or(err, topic.Err), topic.ErrMessage)
}

// create creates the topic, or with isDryRun only validates the request. It returns the topic's configs.
func (t *target) create(
	ctx context.Context, partitions int, replicas int16, configs map[string]string, isDryRun bool,
) (describedConfigs, error) {
	create, values := t.session.Admin.CreateTopics, map[string]*string{}
	if isDryRun {
		create = t.session.Admin.ValidateCreateTopics
	}
	for name, value := range configs {
		values[name] = &value
	}
	response, err := create(ctx, int32(partitions), replicas, values, t.name)
	if err != nil {
		return nil, err
	}
	switch row := response[t.name]; {
	case errors.Is(row.Err, kerr.TopicAlreadyExists):
		return nil, fmt.Errorf("topic %q was just created", t.name) // the retry finds out by whom
	case errors.Is(row.Err, kerr.InvalidReplicationFactor):
		return nil, fmt.Errorf("%w; choose another with --replication-factor", withMessage(row.Err, row.ErrMessage))
	default:
		return slices.Collect(maps.Values(row.Configs)), explainConfigError(row.Err, row.ErrMessage)
	}
}

// setConfigs applies the alterations for these configs, or with isDryRun only validates them.
func (t *target) setConfigs(ctx context.Context, configs map[string]string, isDryRun bool) error {
	alter := t.session.Admin.AlterTopicConfigs
	if isDryRun {
		alter = t.session.Admin.ValidateAlterTopicConfigs
	}
	response, err := alter(ctx, alterations(configs), t.name)
	if err != nil {
		return err
	}
	row, err := response.On(t.name, nil)
	return explainConfigError(cmp.Or(err, row.Err), row.ErrMessage)
}

func explainConfigError(code error, message string) error {
	if errors.Is(code, kerr.InvalidConfig) {
		return fmt.Errorf("%w; override a config with --config", withMessage(code, message))
	}
	return withMessage(code, message)
}

func (t *target) growTo(ctx context.Context, partitions int, isDryRun bool) error {
	update := t.session.Admin.UpdatePartitions
	if isDryRun {
		update = t.session.Admin.ValidateUpdatePartitions
	}
	response, err := update(ctx, partitions, t.name)
	row := response[t.name]
	if errors.Is(row.Err, kerr.InvalidPartitions) { // a concurrent run was first
		return err
	}
	return cmp.Or(err, withMessage(row.Err, row.ErrMessage))
}

// leaderOf returns the ID of a partition's leader. After a failed request, the caller sets isStale.
func (t *target) leaderOf(ctx context.Context, id [16]byte, partition int32, isStale bool) (int32, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.leaders.id != id || isStale && time.Since(t.refreshed) >= leadersMinAge {
		l, err := t.readLayout(ctx)
		if err != nil {
			return 0, err
		}
		t.leaders, t.refreshed = l, time.Now()
	}
	switch {
	case t.leaders.id != id:
		return 0, errDeleted
	case int(partition) >= len(t.leaders.leaders) || t.leaders.leaders[partition] < 0:
		return 0, withMessage(kerr.LeaderNotAvailable, "")
	}
	return t.leaders.leaders[partition], nil
}

// errDeleted is retriable, because the metadata may be from before the topic was created.
var errDeleted = errors.New("the topic was deleted meanwhile")

func (t *target) broker(id int32) *kgo.Broker { return t.session.Broker(int(id)) }
