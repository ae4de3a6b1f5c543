package client

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// partialAdmin is kadm's client, whose listings may omit things without an error.
type partialAdmin = kadm.Client

// Admin is kadm's client with listings that are complete or return an error. They split large
// requests and wait for a failover. With an *IncompleteError they also return what they have.
// TestCommandsUseOnlyCompleteListings says which of kadm's own methods a command may call.
type Admin struct {
	*partialAdmin
	client *kgo.Client

	// Timeout is how long a listing waits for a failover. With zero, it makes one attempt.
	Timeout time.Duration
}

// NewAdmin returns an Admin whose listings make one attempt.
func NewAdmin(c *kgo.Client) *Admin { return &Admin{partialAdmin: kadm.NewClient(c), client: c} }

// Metadata describes the cluster with the named topics, or else with all.
func (a *Admin) Metadata(ctx context.Context, topics ...string) (kadm.Metadata, error) {
	metadata, err := a.partialAdmin.Metadata(ctx, topics...)
	if len(topics) == 0 { // franz-go's cache also has the errors of earlier requests by name
		maps.DeleteFunc(metadata.Topics, func(_ string, t kadm.TopicDetail) bool {
			return errors.Is(t.Err, kerr.UnknownTopicOrPartition) || IsDenied(t.Err)
		})
	}
	return metadata, err
}

// ListTopics returns the named topics, or else all that are not internal. Each has its own Err.
func (a *Admin) ListTopics(ctx context.Context, topics ...string) (kadm.TopicDetails, error) {
	all, err := a.ListTopicsWithInternal(ctx, topics...)
	if len(topics) == 0 {
		all.FilterInternal()
	}
	return all, err
}

// ListTopicsWithInternal returns the named topics, or else all. Each has its own Err.
func (a *Admin) ListTopicsWithInternal(ctx context.Context, topics ...string) (kadm.TopicDetails, error) {
	if len(topics) == 0 {
		metadata, err := a.Metadata(ctx)
		return metadata.Topics, err
	}
	all := make(kadm.TopicDetails)
	for names := range slices.Chunk(topics, maxNamesPerRequest) {
		part, err := a.partialAdmin.ListTopicsWithInternal(ctx, names...)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, part)
	}
	return all, nil
}

// ListBrokers returns the live brokers, by ID. kadm's ListBrokers describes all topics too, and its
// BrokerMetadata returns the brokers that the client already knows.
func (a *Admin) ListBrokers(ctx context.Context) (all kadm.BrokerDetails, _ error) {
	noTopics := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}
	response, err := noTopics.RequestWith(ctx, a.client)
	if err != nil {
		return nil, err
	}
	for _, b := range response.Brokers {
		all = append(all, kadm.BrokerDetail{NodeID: b.NodeID, Host: b.Host, Port: b.Port, Rack: b.Rack})
	}
	slices.SortFunc(all, func(a, b kadm.BrokerDetail) int { return cmp.Compare(a.NodeID, b.NodeID) })
	return all, nil
}

// DescribeTopicConfigs returns the configs of the topics. Each has its own Err.
func (a *Admin) DescribeTopicConfigs(ctx context.Context, topics ...string) (all kadm.ResourceConfigs, _ error) {
	for names := range slices.Chunk(topics, maxNamesPerRequest) {
		part, err := a.partialAdmin.DescribeTopicConfigs(ctx, names...)
		if err != nil {
			return nil, err
		}
		all = append(all, part...)
	}
	return all, nil
}
