package workload

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/linearizability"
)

type shareEvent = linearizability.ShareEvent

// shareGroup is a read_committed share group on the topics that are not compacted.
type shareGroup struct {
	isConfigured  bool
	activity      *activity
	stop          context.CancelFunc
	members       sync.WaitGroup
	sessions      uint32
	lostResponses []time.Time // of ShareFetch requests
}

func (r *Recorder) prepareShareGroup(ctx context.Context) error {
	if err := r.probeShareGroup(ctx); err != nil {
		return err
	}
	lockMs, err := r.shareConfig(ctx, "share.record.lock.duration.ms")
	if err != nil {
		return err
	}
	limit, err := r.shareConfig(ctx, "share.delivery.count.limit")
	if err != nil {
		return err
	}
	err = r.alterShareConfigs(ctx, kmsg.IncrementalAlterConfigOpSet)
	r.share.isConfigured = !isUnsupported(err)
	if err != nil {
		return err
	}
	// A leader that has not applied the configs yet would skip records, or deliver aborted ones.
	r.sampleMetadata(ctx)
	for _, p := range r.sharedPartitions() {
		leader := r.admin.Broker(int(r.stateOf(p).Leader))
		configs, err := describeConfigs(ctx, leader, kmsg.ConfigResourceTypeGroupConfig, r.name(ShareGroups))
		for name, value := range shareConfigs {
			if configs[name] != value {
				return cmp.Or(err, fmt.Errorf("the leader of %s has not applied %s", p.name, name))
			}
		}
	}
	r.recording.History.Shares = &linearizability.ShareHistory{
		LockDuration: time.Duration(lockMs) * time.Millisecond, DeliveryLimit: int32(limit), ReadCommitted: true,
	}
	return nil
}

// shareConfig returns a config of the group or, if groups do not have it, of its coordinator.
func (r *Recorder) shareConfig(ctx context.Context, name string) (int64, error) {
	configs, err := describeConfigs(ctx, r.admin, kmsg.ConfigResourceTypeGroupConfig, r.name(ShareGroups))
	if err == nil && configs[name] == "" {
		var node Node
		if node, err = r.findCoordinator(ctx, ShareGroups); err == nil {
			name = "group." + name
			configs, err = describeConfigs(ctx, r.admin, kmsg.ConfigResourceTypeBroker, fmt.Sprint(node.ID))
		}
	}
	if err != nil {
		return 0, err
	}
	value, err := strconv.ParseInt(configs[name], 10, 32)
	if err != nil || value < 1 {
		return 0, unsupportedError{fmt.Errorf("the cluster does not report %s", name)}
	}
	return value, nil
}

var shareConfigs = map[string]string{"share.auto.offset.reset": "earliest", "share.isolation.level": "read_committed"}

func (r *Recorder) alterShareConfigs(ctx context.Context, op kmsg.IncrementalAlterConfigOp) error {
	group := kmsg.IncrementalAlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: r.name(ShareGroups)}
	for name, value := range shareConfigs {
		group.Configs = append(group.Configs, kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Op: op, Value: &value})
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, group)
	response, err := request.RequestWith(ctx, r.admin)
	if err != nil {
		return err
	}
	for _, resource := range response.Resources {
		err = responseError(resource.ErrorCode, resource.ErrorMessage)
	}
	return err
}

// observe adds share events to the history, at the current time.
func (r *Recorder) observe(events ...shareEvent) {
	r.update(func(h *linearizability.History, now int64) {
		for _, e := range events {
			e.Time = now
			h.Shares.Events = append(h.Shares.Events, e)
		}
	})
}

func (r *Recorder) startShareGroup(ctx context.Context) {
	r.createdGroups[r.name(ShareGroups)] = true
	var topics []string
	for _, p := range r.sharedPartitions() {
		topics = append(topics, p.topic)
		r.observe(shareEvent{Kind: linearizability.ShareReset, Partition: p.name})
	}
	consuming, stop := context.WithCancel(ctx) // the clients outlive it, to leave the group
	r.share.stop, r.share.activity = stop, r.addActivity(ShareGroups, r.producerInterval())
	for range groupMembers {
		m := &shareMember{Recorder: r}
		r.share.members.Go(func() {
			r.noteError(r.share.activity, r.withClient(ctx, func(client *kgo.Client) error {
				m.run(consuming, client)
				return nil
			}, kgo.ShareGroup(r.name(ShareGroups)), kgo.ConsumeTopics(topics...), kgo.WithHooks(m),
				kgo.MaxConcurrentFetches(1), kgo.FetchMaxWait(pollInterval), kgo.ShareAckCallback(m.onAckResults)))
		})
	}
}

type shareMember struct {
	*Recorder
	ackErrors atomic.Int64
}

func (m *shareMember) onAckResults(_ *kgo.Client, results kgo.ShareAckResults) {
	if !results.Ok() {
		m.ackErrors.Add(1)
	}
}

// OnBrokerE2E implements kgo.HookBrokerE2E.
func (m *shareMember) OnBrokerE2E(_ kgo.BrokerMetadata, key int16, e2e kgo.BrokerE2E) {
	if key == kmsg.ShareFetch.Int16() && e2e.ReadErr != nil {
		m.update(func(*linearizability.History, int64) {
			m.share.lostResponses = append(m.share.lostResponses, time.Now())
		})
	}
}

func (m *shareMember) run(ctx context.Context, client *kgo.Client) {
	// With one fetch at a time, the next is sent no earlier than the poll that drains the last.
	for call := int64(0); Sleep(ctx, 10*time.Millisecond); {
		began := m.now()
		fetches := client.PollFetches(ctx)
		if ctx.Err() == nil {
			m.noteError(m.share.activity, fetches.Err())
		}
		records, events := m.observeAcquired(fetches, call)
		if len(records) == 0 {
			continue
		}
		call = began
		Sleep(ctx, rand.N(pollInterval)) // hold the locks while the other member fetches
		errorsBefore, sent := m.ackErrors.Load(), m.now()
		m.acknowledge(records, events)
		if client.FlushAcks(ctx) == nil && m.ackErrors.Load() == errorsBefore {
			for i := range events {
				events[i].Kind = linearizability.ShareAckOK
			}
			m.observe(append(events, shareEvent{Kind: linearizability.ShareAlive, Session: events[0].Session, Call: sent})...)
		}
	}
}

// observeAcquired records the records of one poll. The client does not expose its share sessions,
// so each poll has its own in the history.
func (m *shareMember) observeAcquired(fetches kgo.Fetches, call int64) (records []*kgo.Record, events []shareEvent) {
	m.update(func(h *linearizability.History, now int64) {
		m.share.sessions++
		for record := range fetches.RecordsAll() {
			p := m.findPartition(record.Topic, record.Partition)
			if p == nil {
				continue
			}
			id, difference := decode(record)
			if difference != "" {
				m.addViolation(changedRecord, p.name, "offset %d in the share group: %s", record.Offset, difference)
			}
			e := shareEvent{
				Kind: linearizability.ShareAcquire, Session: m.share.sessions, Partition: p.name, Offset: record.Offset,
				Time: now, Call: call, Count: record.DeliveryCount(), Transaction: linearizability.NoTransaction,
			}
			switch {
			case id == corruptID:
				e.Transaction = math.MaxUint32 // never committed, so the checker reports the delivery
			case id != endID && p.workload == Transactions:
				e.Transaction = int64(id.owner)
			}
			records, events = append(records, record), append(events, e)
			m.progressed[ShareGroups] = true
			m.noteSuccess(m.share.activity, now)
		}
		h.Shares.Events = append(h.Shares.Events, events...)
		m.recording.Counts.ShareDeliveries += len(events)
	})
	return records, events
}

// acknowledge accepts most records, rejects some, and releases some on their first delivery.
func (m *shareMember) acknowledge(records []*kgo.Record, events []shareEvent) {
	for i, record := range records {
		e := &events[i]
		e.Kind, e.Ack = linearizability.ShareAck, linearizability.Accept
		switch {
		case e.Count == 1 && rand.N(10) == 0:
			e.Ack = linearizability.Release
		case rand.N(20) == 0:
			e.Ack = linearizability.Reject
		}
		m.observe(*e)
		record.Ack(kgo.AckStatus(e.Ack))
	}
}
