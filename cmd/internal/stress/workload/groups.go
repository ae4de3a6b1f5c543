package workload

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"barnabas/cmd/internal/client"
	"barnabas/linearizability"
)

const (
	groupMembers      = 2
	minMemberLifetime = 10 * time.Second
	sessionTimeout    = 10 * time.Second

	stableOffsetsVersion = 7 // the first version of OffsetFetch with RequireStable
)

// group is what the members of a consumer group have achieved together. The lock guards it.
type group struct {
	workload string
	activity *activity
	// By partition: the offset after the highest that a member has received, and the highest that one
	// has committed.
	delivered, committed map[int32]int64
	owners               map[ownership]string // the member IDs
}

// checkGoal requires a commit that covers a record from after the last fault. Such a commit shows
// that the group has consumed the backlog, and it records a new read of the committed offset.
func (g *group) checkGoal(p *partition) (position int64, missing string) {
	// Without such a record, finalEnd is 0, and the goal of the partition's writers is missing.
	delivered, committed := g.delivered[p.index], g.committed[p.index]
	if committed < p.finalEnd {
		missing = fmt.Sprintf("the group has received %s up to offset %d and committed offset %d, want %d",
			p.name, delivered, committed, p.finalEnd)
	}
	return min(delivered, p.finalEnd) + min(committed, p.finalEnd), missing
}

// member consumes the producers' topic in a group. Each committed offset is a register in the
// history, whose values the commit's metadata makes unique.
type member struct {
	*Recorder
	*group
	id      uint32
	commits int
	// A commit that the client library retried could take effect twice, so the committer sends each
	// request once.
	consumer, committer *kgo.Client

	// The lock guards these.
	owned      map[int32]bool
	assignedAs membership
	start      startOffsets
}

func (r *Recorder) groupOptions(workload, group string) []kgo.Opt {
	options := []kgo.Opt{
		kgo.ConsumerGroup(group), kgo.ConsumeTopics(r.name(Producers)), kgo.DisableAutoCommit(),
		kgo.FetchMaxWait(time.Second), kgo.SessionTimeout(sessionTimeout), kgo.RebalanceTimeout(10 * time.Second),
	}
	if workload == ConsumerGroups {
		options = append(options, kgo.ServerSideBalancer())
	}
	return options
}

// namedVersions has the last versions of the offset requests with topic names and a single group.
func namedVersions() *kversion.Versions {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.OffsetCommit.Int16(), 9)
	versions.SetMaxKeyVersion(kmsg.OffsetFetch.Int16(), stableOffsetsVersion)
	versions.SetMaxKeyVersion(kmsg.TxnOffsetCommit.Int16(), 5)
	return versions
}

func (r *Recorder) startGroup(ctx context.Context, workload string) {
	r.createdGroups[r.name(workload)] = true
	g := &group{
		workload: workload, activity: r.addActivity(workload, r.producerInterval()),
		delivered: map[int32]int64{}, committed: map[int32]int64{}, owners: map[ownership]string{},
	}
	for _, p := range r.plain {
		r.addGoal(g.activity, func() (int64, string) { return g.checkGoal(p) })
	}
	for range groupMembers {
		r.supervise(g.activity, func() error {
			m := &member{Recorder: r, group: g, id: r.addClient(linearizability.Consumer), owned: map[int32]bool{}}
			options := append(r.groupOptions(workload, r.name(workload)),
				kgo.OnPartitionsAssigned(m.onAssigned), kgo.OnPartitionsRevoked(m.onRevoked), kgo.OnPartitionsLost(m.onRevoked),
				kgo.OnOffsetsFetched(m.onOffsetsFetched), kgo.WithHooks(m))
			return r.withClient(ctx, func(committer *kgo.Client) error {
				return r.withClient(ctx, func(consumer *kgo.Client) error {
					m.consumer, m.committer = consumer, committer
					m.run(ctx)
					return nil
				}, options...)
			}, r.limitVersions(namedVersions()))
		})
	}
}

// commitInterval grows after an hour, because Porcupine's memory is quadratic in the operations of
// a register.
func (m *member) commitInterval() time.Duration { return max(time.Second, time.Since(m.Began)/3600) }

// run consumes for a random time, so that the group keeps rebalancing.
func (m *member) run(ctx context.Context) {
	leaves := time.Now().Add(minMemberLifetime + rand.N(3*minMemberLifetime))
	for time.Now().Before(leaves) && m.pause(m.commitInterval()) {
		if positions := m.poll(ctx); len(positions) > 0 {
			m.noteError(m.activity, m.commit(ctx, positions))
		}
	}
}

// poll returns the position in each partition that had records. A group may repeat records, but
// not skip any, so a poll in the history starts no later than the group's first undelivered offset.
func (m *member) poll(ctx context.Context) map[int32]int64 {
	limited, cancel := context.WithTimeout(ctx, pollInterval)
	defer cancel()
	fetches := m.consumer.PollFetches(limited)
	if limited.Err() == nil {
		m.noteError(m.activity, fetches.Err())
	}
	positions := map[int32]int64{}
	fetches.EachPartition(func(p kgo.FetchTopicPartition) {
		known := m.findPartition(p.Topic, p.Partition)
		if known == nil {
			return
		}
		p.Records = m.screen(known, p.Records)
		if len(p.Records) == 0 {
			return
		}
		m.update(func(h *linearizability.History, _ int64) {
			next := m.addPolls(h, m.id, min(p.Records[0].Offset, m.delivered[p.Partition]), p.Records)
			positions[p.Partition], m.delivered[p.Partition] = next, max(next, m.delivered[p.Partition])
		})
	})
	return positions
}

// commit reads the committed offsets, and then overwrites them. A deposed coordinator may return
// stale offsets, so the reads are recorded only if the same broker accepts the commit.
func (m *member) commit(ctx context.Context, positions map[int32]int64) error {
	lookup, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	node, err := m.findCoordinator(lookup, m.workload)
	if err != nil {
		return err
	}
	ctx, cancel = context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	coordinator := m.committer.Broker(int(node.ID))
	reads, err := m.readOffsets(ctx, coordinator, positions)
	if err != nil {
		return err
	}
	m.commits++
	metadata, call := fmt.Sprintf("%d.%d", m.id, m.commits), m.now()
	as := membershipOf(m.consumer)
	err = m.commitOffsets(ctx, coordinator, as, positions, metadata)
	m.update(func(h *linearizability.History, now int64) {
		if err == nil {
			h.Operations = append(h.Operations, reads...)
			m.recording.Counts.OffsetCommits++
			m.confirmAssignment(as)
			m.confirmStart(h, node.ID, call, now)
			m.progressed[m.workload] = true
			m.activity.interval = max(m.activity.interval, m.commitInterval())
			m.noteSuccess(m.activity, now)
		}
		for index, offset := range positions {
			write := m.operation(linearizability.Set, index, offset, metadata, call, now)
			if err != nil {
				write.Outcome, write.Return = linearizability.Unknown, linearizability.Never
			} else {
				m.committed[index] = max(m.committed[index], offset)
			}
			h.Add(write)
		}
	})
	return err
}

func (m *member) operation(kind linearizability.Kind, index int32, offset int64, metadata string, call, ret int64) linearizability.Operation {
	value := ""
	if offset >= 0 {
		value = fmt.Sprintf("%d/%s", offset, url.QueryEscape(metadata))
	}
	return registerOperation(kind, m.id, fmt.Sprintf("%s/%s-%d", m.workload, Producers, index), value, call, ret)
}

func (m *member) readOffsets(ctx context.Context, coordinator *kgo.Broker, positions map[int32]int64) ([]linearizability.Operation, error) {
	call := m.now()
	committed, err := fetchOffsets(ctx, coordinator, m.name(m.workload), m.name(Producers), positions)
	var reads []linearizability.Operation
	for _, p := range committed {
		reads = append(reads, m.operation(linearizability.Get, p.partition, p.offset, p.metadata, call, m.now()))
	}
	return reads, err
}

// fetchOffsets returns the stable committed offsets of the partitions that have a position.
func fetchOffsets(
	ctx context.Context, coordinator *kgo.Broker, group, topic string, positions map[int32]int64,
) ([]committedOffset, error) {
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group, request.RequireStable = group, true
	request.Topics = []kmsg.OffsetFetchRequestTopic{{Topic: topic, Partitions: slices.Sorted(maps.Keys(positions))}}
	response, err := request.RequestWith(ctx, coordinator)
	if err != nil {
		return nil, err
	}
	committed, code := fetchedOffsets(response)
	return committed, kerr.ErrorForCode(code)
}

type committedOffset struct {
	partition int32
	offset    int64
	metadata  string
}

// fetchedOffsets returns the offsets and the first error code of a response for one topic. The
// client library may have filled in both forms of the response.
func fetchedOffsets(response *kmsg.OffsetFetchResponse) (offsets []committedOffset, code int16) {
	add := func(p kmsg.OffsetFetchResponseTopicPartition) {
		code = cmp.Or(code, p.ErrorCode)
		offsets = append(offsets, committedOffset{p.Partition, p.Offset, client.StringOrEmpty(p.Metadata)})
	}
	code = response.ErrorCode
	for _, group := range response.Groups {
		code = cmp.Or(code, group.ErrorCode)
		for _, t := range group.Topics {
			for _, p := range t.Partitions {
				add(kmsg.OffsetFetchResponseTopicPartition(p))
			}
		}
	}
	if len(response.Groups) == 0 {
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				add(p)
			}
		}
	}
	return offsets, code
}

func (m *member) commitOffsets(ctx context.Context, coordinator *kgo.Broker, as membership, positions map[int32]int64, metadata string) error {
	topic := kmsg.OffsetCommitRequestTopic{Topic: m.name(Producers)}
	for index, offset := range positions {
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset, p.Metadata = index, offset, &metadata
		topic.Partitions = append(topic.Partitions, p)
	}
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group, request.Topics = m.name(m.workload), []kmsg.OffsetCommitRequestTopic{topic}
	request.MemberID, request.Generation = as.memberID, as.generation
	response, err := request.RequestWith(ctx, coordinator)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return err
}
