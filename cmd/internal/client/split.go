package client

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/protocol"
)

// Brokers limit the elements of a request, and close the connection beyond that. Release 0.9 accepts
// 10,000 whatever the size of the cluster.
const (
	maxPartitionsPerRequest = 4000 // so at most twice as many elements, with their topics
	maxNamesPerRequest      = 1000 // of groups, transactions or topics, whose results are larger
)

// splitNames returns copies of a request, each with a part of the list that field points to. A request
// that fits is returned as it is, because a null and an empty list can differ in meaning.
func splitNames[R, N any](r *R, field func(*R) *[]N) (parts []*R) {
	if len(*field(r)) <= maxNamesPerRequest {
		return []*R{r}
	}
	for names := range slices.Chunk(*field(r), maxNamesPerRequest) {
		part := *r
		*field(&part) = names
		parts = append(parts, &part)
	}
	return parts
}

// splitPartitions is splitNames for a list of topics with their partitions. A topic may span parts.
func splitPartitions[R, T, P any](r *R, topics func(*R) *[]T, partitions func(*T) *[]P) (parts []*R) {
	var current []T
	room := maxPartitionsPerRequest
	flush := func() {
		part := *r
		*topics(&part) = current
		parts, current, room = append(parts, &part), nil, maxPartitionsPerRequest
	}
	for _, topic := range *topics(r) {
		for rest, isFirst := *partitions(&topic), true; isFirst || len(rest) > 0; isFirst = false {
			if room == 0 {
				flush()
			}
			n := min(len(rest), room)
			*partitions(&topic), rest = rest[:n:n], rest[n:]
			current, room = append(current, topic), room-max(n, 1)
		}
	}
	if len(parts) == 0 {
		return []*R{r}
	}
	flush()
	return parts
}

func asRequests[R kmsg.Request](parts []R) (all []kmsg.Request) {
	for _, part := range parts {
		all = append(all, part)
	}
	return all
}

// Split divides a request that describes many things into requests that every broker accepts.
func Split(request kmsg.Request) []kmsg.Request {
	switch r := request.(type) {
	case *kmsg.ListOffsetsRequest:
		return asRequests(splitPartitions(r, func(r *kmsg.ListOffsetsRequest) *[]kmsg.ListOffsetsRequestTopic { return &r.Topics },
			func(t *kmsg.ListOffsetsRequestTopic) *[]kmsg.ListOffsetsRequestTopicPartition { return &t.Partitions }))
	case *kmsg.DescribeLogDirsRequest:
		return asRequests(splitPartitions(r, func(r *kmsg.DescribeLogDirsRequest) *[]kmsg.DescribeLogDirsRequestTopic { return &r.Topics },
			func(t *kmsg.DescribeLogDirsRequestTopic) *[]int32 { return &t.Partitions }))
	case *kmsg.DescribeConfigsRequest:
		return asRequests(splitNames(r, func(r *kmsg.DescribeConfigsRequest) *[]kmsg.DescribeConfigsRequestResource { return &r.Resources }))
	case *kmsg.DescribeGroupsRequest:
		return asRequests(splitNames(r, func(r *kmsg.DescribeGroupsRequest) *[]string { return &r.Groups }))
	case *kmsg.ConsumerGroupDescribeRequest:
		return asRequests(splitNames(r, func(r *kmsg.ConsumerGroupDescribeRequest) *[]string { return &r.Groups }))
	case *kmsg.ShareGroupDescribeRequest:
		return asRequests(splitNames(r, func(r *kmsg.ShareGroupDescribeRequest) *[]string { return &r.GroupIDs }))
	case *kmsg.StreamsGroupDescribeRequest:
		return asRequests(splitNames(r, func(r *kmsg.StreamsGroupDescribeRequest) *[]string { return &r.Groups }))
	case *kmsg.OffsetFetchRequest:
		return asRequests(splitNames(r, func(r *kmsg.OffsetFetchRequest) *[]kmsg.OffsetFetchRequestGroup { return &r.Groups }))
	case *kmsg.DescribeShareGroupOffsetsRequest:
		return asRequests(splitNames(r, func(r *kmsg.DescribeShareGroupOffsetsRequest) *[]kmsg.DescribeShareGroupOffsetsRequestGroup {
			return &r.Groups
		}))
	case *kmsg.DescribeTransactionsRequest:
		return asRequests(splitNames(r, func(r *kmsg.DescribeTransactionsRequest) *[]string { return &r.TransactionalIDs }))
	}
	return []kmsg.Request{request}
}

// RequestSharded is franz-go's method for a request of any size. The caller must check each shard.
func (s *Session) RequestSharded(ctx context.Context, request kmsg.Request) (shards []kgo.ResponseShard) {
	for _, part := range Split(request) {
		shards = append(shards, s.Client.RequestSharded(ctx, part)...)
	}
	return shards
}

// requestInParts is Split for a Conn. It joins the responses, in which a topic may then appear twice.
func requestInParts(request protocol.Message, send func(protocol.Message) (protocol.Message, error)) (protocol.Message, error) {
	switch r := request.(type) {
	case *protocol.ListOffsetsRequest:
		parts := splitPartitions(r, func(r *protocol.ListOffsetsRequest) *[]protocol.ListOffsetsTopic { return &r.Topics },
			func(t *protocol.ListOffsetsTopic) *[]protocol.ListOffsetsPartition { return &t.Partitions })
		return sendParts(parts, send, func(all, part *protocol.ListOffsetsResponse) { all.Topics = append(all.Topics, part.Topics...) })
	case *protocol.DescribeLogDirsRequest:
		parts := splitPartitions(r, func(r *protocol.DescribeLogDirsRequest) *[]protocol.DescribableLogDirTopic { return &r.Topics },
			func(t *protocol.DescribableLogDirTopic) *[]int32 { return &t.Partitions })
		return sendParts(parts, send, func(all, part *protocol.DescribeLogDirsResponse) { all.Results = append(all.Results, part.Results...) })
	case *protocol.DescribeConfigsRequest:
		parts := splitNames(r, func(r *protocol.DescribeConfigsRequest) *[]protocol.DescribeConfigsResource { return &r.Resources })
		return sendParts(parts, send, func(all, part *protocol.DescribeConfigsResponse) { all.Results = append(all.Results, part.Results...) })
	}
	return send(request)
}

func sendParts[Q, R protocol.Message](
	parts []Q, send func(protocol.Message) (protocol.Message, error), join func(all, part R),
) (all protocol.Message, _ error) {
	for _, part := range parts {
		response, err := send(part)
		switch {
		case err != nil:
			return nil, err
		case all == nil:
			all = response
		default:
			join(all.(R), response.(R))
		}
	}
	return all, nil
}
