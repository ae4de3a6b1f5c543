package client

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
)

// IncompleteError says what a listing lacks. The listing is returned along with it.
type IncompleteError struct {
	first  string // describes the first part that is missing
	shards kadm.ShardErrors
}

func (e *IncompleteError) Error() string {
	if others := len(e.shards.Errs) - 1; others > 0 {
		return fmt.Sprintf("%s (and %s)", e.first, cli.Pluralize(others, "more failure"))
	}
	return e.first
}

// Unwrap returns a *kadm.ShardErrors with the cause of each missing part.
func (e *IncompleteError) Unwrap() error { return &e.shards }

// Add records that a part is missing.
func (e *IncompleteError) Add(part string, cause error) {
	e.addDescribed(fmt.Sprintf("%s: %v", part, ExplainUnavailable(cause)), cause)
}

// AddPartition records that a partition is missing.
func (e *IncompleteError) AddPartition(topic string, partition int32, cause error) {
	e.Add(fmt.Sprintf("%s[%d]", topic, partition), cause)
}

func (e *IncompleteError) addDescribed(description string, cause error) {
	if len(e.shards.Errs) == 0 {
		e.first = description
	}
	e.shards.Errs = append(e.shards.Errs, kadm.ShardError{Err: cause})
}

// addShards records the failed shards in an error of kadm. It returns any other error, such as a
// denial, with which kadm discards the rest of the response.
func (e *IncompleteError) addShards(err error) error {
	shards, isPartial := errors.AsType[*kadm.ShardErrors](err)
	if !isPartial {
		return err
	}
	for _, shard := range shards.Errs {
		e.Add(describeShard(shard), shard.Err)
	}
	return nil
}

func describeShard(shard kadm.ShardError) string {
	if shard.Broker.NodeID >= 0 {
		return fmt.Sprint("broker ", shard.Broker.NodeID)
	}
	switch r := shard.Req.(type) {
	case *kmsg.ListOffsetsRequest:
		if len(r.Topics) > 0 && len(r.Topics[0].Partitions) > 0 {
			return fmt.Sprintf("%s[%d]", r.Topics[0].Topic, r.Topics[0].Partitions[0].Partition)
		}
	case *kmsg.DescribeProducersRequest:
		if len(r.Topics) > 0 && len(r.Topics[0].Partitions) > 0 {
			return fmt.Sprintf("%s[%d]", r.Topics[0].Topic, r.Topics[0].Partitions[0])
		}
	}
	return kmsg.NameForKey(shard.Req.Key())
}

// OrNil returns e, or nil if nothing is missing.
func (e *IncompleteError) OrNil() error {
	if len(e.shards.Errs) == 0 {
		return nil
	}
	return e
}

// IsIncomplete reports whether err came with a part of a listing.
func IsIncomplete(err error) bool { return errors.As(err, new(*IncompleteError)) }

// IncompleteList is the error of a command that has printed a part of a listing.
func IncompleteList(err error) error {
	return fmt.Errorf("the list is incomplete: %w", ExplainUnavailable(err))
}

// IsDenied reports whether the user lacks a permission for a topic or a group. What a user may not see
// is not missing from that user's listing.
func IsDenied(err error) bool {
	return errors.Is(err, kerr.GroupAuthorizationFailed) || errors.Is(err, kerr.TopicAuthorizationFailed)
}
