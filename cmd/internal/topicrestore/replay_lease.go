package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

const (
	// pageBytes is the default of offset.metadata.max.bytes.
	pageBytes = 4096
	// leaseTimeoutMs is the session timeout. Each commit renews the session, and an expired one is acquired again.
	leaseTimeoutMs = 45000
	leaseProtocol  = "barnabas-copy"
)

// lease is the right to store the state of one copy. It is the static membership in a group of the
// target's cluster, so the coordinator rejects the commits of a run once a newer one has joined.
//
// The state is the metadata of the group's offsets for the target, and so ends with that topic. The offsets
// are -1, so the group has no lag.
type lease struct {
	topic  *target
	layout layout
	group  string

	member     string // "" unless it is held
	generation int32
	known      string // the state that was last loaded or saved, encoded
}

func (l *lease) wrap(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, kerr.FencedInstanceID):
		return errSuperseded
	case errors.Is(err, kerr.UnknownMemberID), errors.Is(err, kerr.IllegalGeneration), errors.Is(err, kerr.RebalanceInProgress):
		l.member = ""
		return fmt.Errorf("group %s: %v", l.group, err) // retriable
	}
	return fmt.Errorf("group %s, which keeps the progress: %w", l.group, withMessage(err, ""))
}

func (l *lease) acquire(ctx context.Context) error {
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.InstanceID, join.ProtocolType = l.group, new(leaseProtocol), leaseProtocol
	join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = leaseTimeoutMs, leaseTimeoutMs
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: leaseProtocol, Metadata: []byte{}}}
	joined, err := join.RequestWith(ctx, l.topic.session)
	if err == nil {
		err = kerr.ErrorForCode(joined.ErrorCode)
	}
	if err != nil {
		return l.wrap(err)
	}
	sync := kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.InstanceID, sync.MemberID, sync.Generation = l.group, join.InstanceID, joined.MemberID, joined.Generation
	sync.ProtocolType, sync.Protocol = new(leaseProtocol), new(leaseProtocol)
	sync.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: joined.MemberID, MemberAssignment: []byte{}}}
	synced, err := sync.RequestWith(ctx, l.topic.session)
	if err == nil {
		err = kerr.ErrorForCode(synced.ErrorCode)
	}
	if err == nil {
		l.member, l.generation = joined.MemberID, joined.Generation
	}
	return l.wrap(err)
}

// release only spares the group its session timeout, so it ignores failures.
func (l *lease) release(ctx context.Context) {
	if l.member == "" {
		return
	}
	timeout := client.BriefTimeout
	if ctx.Err() != nil { // the user has interrupted the command
		timeout /= 10
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	leave := kmsg.NewPtrLeaveGroupRequest()
	leave.Group, leave.Members = l.group, []kmsg.LeaveGroupRequestMember{{MemberID: l.member, InstanceID: new(leaseProtocol)}}
	_, _ = leave.RequestWith(ctx, l.topic.session)
}

// load returns nil if the group has no state.
func (l *lease) load(ctx context.Context) (*replayState, error) {
	s, err := l.read(ctx)
	if s != nil {
		l.known = s.encode()
	}
	return s, err
}

func (l *lease) read(ctx context.Context) (*replayState, error) {
	topic := kmsg.OffsetFetchRequestGroupTopic{Topic: l.topic.name, TopicID: l.layout.id}
	for i := range l.layout.leaders {
		topic.Partitions = append(topic.Partitions, int32(i))
	}
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group, group.Topics = l.group, []kmsg.OffsetFetchRequestGroupTopic{topic}
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Groups = []kmsg.OffsetFetchRequestGroup{group}
	response, err := request.RequestWith(ctx, l.topic.session)
	if err == nil && len(response.Groups) != 1 {
		err = errNoResponse
	}
	if err == nil {
		err = kerr.ErrorForCode(response.Groups[0].ErrorCode)
	}
	if err != nil {
		return nil, l.wrap(err)
	}
	pages, received := make([]string, len(topic.Partitions)), 0
	for _, t := range response.Groups[0].Topics {
		for _, p := range t.Partitions {
			if p.Partition >= 0 && int(p.Partition) < len(pages) {
				pages[p.Partition], received = client.StringOrEmpty(p.Metadata), received+1
			}
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	if received != len(pages) {
		err = cmp.Or(err, errNoResponse)
	}
	if err != nil || pages[0] == "" {
		return nil, l.wrap(err)
	}
	s, err := decodeState(strings.Join(pages, ""))
	if err != nil || len(s.bounds) > len(pages) {
		return nil, permanentf("group %s: %w; begin again with another --id", l.group, errInvalidState)
	}
	return s, nil
}

// save stores a state in one commit. If the session has expired, it continues only if no other run has
// stored another state meanwhile.
func (l *lease) save(ctx context.Context, s *replayState) error {
	encoded := s.encode()
	if l.member == "" {
		if err := l.acquire(ctx); err != nil {
			return err
		}
		stored, err := l.read(ctx)
		if err != nil {
			l.member = "" // so that the retry compares the states
			return err
		}
		if stored != nil && stored.encode() != l.known && stored.encode() != encoded {
			return errSuperseded
		}
	}
	topic := kmsg.OffsetCommitRequestTopic{Topic: l.topic.name, TopicID: l.layout.id}
	for page := range slices.Chunk([]byte(encoded), pageBytes) {
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{
			Partition: int32(len(topic.Partitions)), Offset: -1, LeaderEpoch: -1, Metadata: new(string(page)),
		})
	}
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.InstanceID, request.MemberID, request.Generation = l.group, new(leaseProtocol), l.member, l.generation
	request.Topics = []kmsg.OffsetCommitRequestTopic{topic}
	response, err := request.RequestWith(ctx, l.topic.session)
	if err != nil {
		return l.wrap(err)
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != len(topic.Partitions) {
		return errNoResponse
	}
	for _, p := range response.Topics[0].Partitions {
		err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
	}
	if err == nil {
		l.known = encoded
	}
	return l.wrap(err)
}
