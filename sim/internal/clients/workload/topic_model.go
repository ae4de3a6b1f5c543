package workload

import (
	"fmt"
	"time"

	"barnabas/core/compress"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// TopicModelPlan configures a TopicModel.
type TopicModelPlan struct {
	plan.TopicOwner
	StopAt                 task.Instant
	ClocksAccurate         bool          // the run has no clock faults
	ProducerIDsExpire      bool          // producer IDs may expire during the run
	RetentionCheckInterval time.Duration // log.retention.check.interval.ms
	OtherTopics            []string      // topics to create for other clients, because automatic creation is disabled
}

// TopicModel is the only client of a topic. It changes the topic's configs, produces all kinds of
// batches, and sends every kind of query. Its operations are sequential, so it can predict each
// response exactly, whereas other clients can only rule out responses.
//
// It requires a single broker that must not lose acknowledged records.
type TopicModel struct {
	client     *client.Client
	plan       *TopicModelPlan
	topicID    protocol.UUID
	overrides  map[string]string // the topic's config overrides
	producerID int64
	sequence   int32 // sequence of the next record
	hasWritten bool

	lastBatchTimestamp int64 // max timestamp of the last batch
	maxTimestamp       int64 // max timestamp of any record, including deleted ones
	start, end         int64 // log start and end offsets
	batches            []modelBatch
	mayBeCompacted     bool // compaction may have rewritten the log
	listed             []*listedTopic

	step          plan.Action // the current step
	randomCount   uint64      // random choices made in this step
	encoder       compress.Encoder
	finishing     bool // Finish was called
	indeterminate bool // the log's contents can no longer be predicted
	done          bool
}

// StartTopicModel starts the workload.
func StartTopicModel(c *client.Client, p TopicModelPlan) *TopicModel {
	s := &TopicModel{client: c, plan: &p, overrides: make(map[string]string)}
	c.Go("the only client of "+p.Topic, s.run)
	return s
}

// Finish requests the final checks.
func (s *TopicModel) Finish() { s.finishing = true }

// Done reports whether the final checks have completed.
func (s *TopicModel) Done() bool { return s.done }

// Pending describes the current step.
func (s *TopicModel) Pending() string {
	return fmt.Sprintf("the only client of %s is waiting for a response at step %d (%s)",
		s.plan.Topic, s.step.ID, s.step.Kind)
}

// topicModelSteps returns the steps, by their names in plans.
func topicModelSteps() map[string]func(s *TopicModel, t *task.Task) {
	return map[string]func(s *TopicModel, t *task.Task){
		"write": (*TopicModel).produce, "read": (*TopicModel).fetchFromRandomOffset, "alter": (*TopicModel).alterConfigs, "settings": (*TopicModel).describeConfigs, "times": (*TopicModel).checkTimestampLookups,
		"epochs": (*TopicModel).checkEpochs, "delete": (*TopicModel).deleteRecords, "expire": (*TopicModel).checkRetention, "producers": (*TopicModel).checkProducers, "size": (*TopicModel).checkLogSize,
		"metadata": (*TopicModel).checkMetadata,
	}
}

func (s *TopicModel) run(t *task.Task) {
	now := s.client.Now
	s.beginStep(plan.Action{Kind: "create"})
	for _, name := range s.plan.OtherTopics {
		s.createDefaultTopic(t, name)
	}
	s.createTopic(t)
	s.initProducer(t)
	steps := topicModelSteps()
	for _, step := range s.plan.Steps {
		t.Sleep(task.Instant(0).Add(step.At))
		if now() >= s.plan.StopAt || s.indeterminate {
			break
		}
		s.beginStep(step)
		steps[step.Kind](s, t)
	}
	for !s.finishing {
		t.Sleep(now().Add(100 * time.Millisecond))
	}
	for _, last := range []string{"read", "settings", "times", "epochs", "producers", "metadata"} {
		if s.indeterminate {
			break
		}
		s.beginStep(plan.Action{ID: 1 << 32, Kind: last})
		steps[last](s, t)
	}
	s.beginStep(plan.Action{Kind: "remove"})
	s.deleteTopic(t)
	s.done = true
}

func (s *TopicModel) beginStep(step plan.Action) { s.step, s.randomCount = step, 0 }

// random returns a random number in [0, n), keyed by the current step.
func (s *TopicModel) random(n uint64) uint64 {
	s.randomCount++
	return s.client.Random(n, StreamTopicModel, s.plan.ID, s.step.ID, kernel.HashBytes([]byte(s.step.Kind)), s.randomCount)
}

func (s *TopicModel) oneIn(n uint64) bool { return s.random(n) == 0 }

// randomOffset returns a random offset in the log. More than half of the results are at or next to
// a batch or segment boundary.
func (s *TopicModel) randomOffset() int64 {
	if s.oneIn(2) && len(s.batches) > 0 {
		b := &s.batches[s.random(uint64(len(s.batches)))]
		return min(max(b.base-1+int64(s.random(3)), s.start), s.end)
	}
	if bases := s.client.Hooks().SegmentBaseOffsets(ledger.Partition{Topic: s.plan.Topic}); s.oneIn(4) && len(bases) > 0 {
		return min(max(bases[s.random(uint64(len(bases)))]-1+int64(s.random(3)), s.start), s.end)
	}
	return s.start + int64(s.random(uint64(s.end-s.start+1)))
}

// failf reports an incorrect response.
func (s *TopicModel) failf(format string, args ...any) {
	s.client.Hooks().Violate("WrongAnswer", fmt.Sprintf("%s, step %d (%s), log [%d, %d): ", s.plan.Topic, s.step.ID, s.step.Kind, s.start, s.end)+
		fmt.Sprintf(format, args...))
}

// attempt is the state of a request across its retries.
type attempt struct {
	version     int16
	firstSentAt int64 // wall clock time of the first attempt
	count       int
	want        protocol.Error // the expected error code, for violation messages
	// An earlier attempt got no response, and may still be in the network.
	mayArriveLate bool
}

// sendAndCheck sends m in a random version in [minVersion, maxVersion] and passes the response to
// check. check returns ErrNone if the request is finished. Any other code causes a retry if it is
// retriable, and is a violation otherwise.
func sendAndCheck[T protocol.Message](s *TopicModel, t *task.Task, m protocol.Message, minVersion, maxVersion int16, check func(response T, a *attempt) protocol.Error) {
	api, _ := protocol.APIByKey(m.APIKey())
	minVersion, maxVersion = max(minVersion, api.Min), min(maxVersion, api.Max)
	hooks := s.client.Hooks()
	a := &attempt{version: minVersion + int16(s.random(uint64(maxVersion-minVersion+1))), firstSentAt: hooks.WallClock()}
	for {
		a.count++
		sent, address := s.client.Now(), s.client.Brokers()[0]
		reply, err := s.client.SharedConn(address, true).Send(m, a.version, client.RequestTimeout).Wait(t)
		hooks.CountOperation()
		switch {
		case err == nil:
			code := check(reply.Message.(T), a)
			reply.Release()
			if code == protocol.ErrNone {
				return
			}
			if !s.isRetriable(code, address, sent) {
				s.failf("%s version %d: got %v, want %v", api.Name, a.version, code, a.want)
				return
			}
		case !client.IsNetworkError(err):
			s.failf("%s version %d: %v", api.Name, a.version, err)
			return
		default:
			a.mayArriveLate = true
		}
		s.client.BackOff(t)
	}
}

// isRetriable reports whether code is a legitimate temporary error in this run.
func (s *TopicModel) isRetriable(code protocol.Error, address string, sent task.Instant) bool {
	hooks := s.client.Hooks()
	switch code {
	case protocol.ErrRequestTimedOut, protocol.ErrOffsetNotAvailable, protocol.ErrLeaderNotAvailable, protocol.ErrCoordinatorLoadInProgress:
		return true
	case protocol.ErrKafkaStorageError:
		// While the journal waits for writeback to partition logs, the broker holds a produce
		// request until its timeout.
		if s.client.Now().Sub(sent) < brokerTimeout {
			s.client.CheckStorageError("topic model", address, code, sent)
		}
		return true
	case protocol.ErrNotController, protocol.ErrNotLeaderOrFollower:
		return hooks.Stopping(address, sent)
	}
	return false
}

// brokerTimeout is the timeout sent in requests that have one.
const brokerTimeout = time.Second

// latestVersion is greater than any request version. sendAndCheck lowers it to the API's maximum.
const latestVersion = 1 << 14

// createTopic validates the topic's creation, creates the topic, and checks that a second creation
// fails.
func (s *TopicModel) createTopic(t *task.Task) {
	s.overrides["retention.ms"], s.overrides["retention.bytes"] = "-1", "-1"
	if s.oneIn(2) {
		one := topicConfigs[s.random(uint64(len(topicConfigs)))]
		s.overrides[one.name] = one.values[s.random(uint64(len(one.values)))]
	}
	topic := protocoltest.Topic(s.plan.Topic, 1, 1)
	for _, name := range client.SortedKeys(s.overrides) {
		topic.Configs = append(topic.Configs, protocol.CreatableTopicConfig{Name: name, Value: protocol.String(s.overrides[name])})
	}
	request := protocoltest.CreateTopics(brokerTimeout, topic)
	request.ValidateOnly = true
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.CreateTopicsResponse, a *attempt) protocol.Error {
		return s.checkCreated(m, a, false)
	})
	s.checkTopicUnknown(t)
	request.ValidateOnly = false
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.CreateTopicsResponse, a *attempt) protocol.Error {
		return s.checkCreated(m, a, a.count > 1)
	})
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.CreateTopicsResponse, _ *attempt) protocol.Error {
		if len(m.Topics) != 1 || m.Topics[0].ErrorCode == protocol.ErrNone {
			s.failf("creating the topic again did not fail: %s", violation.Outline(m.Topics))
			return protocol.ErrNone
		}
		return ignoreExpected(m.Topics[0].ErrorCode, protocol.ErrTopicAlreadyExists)
	})
	s.updateMayBeCompacted()
	s.checkMetadata(t)
}

// ignoreExpected returns ErrNone if code equals want, and otherwise code.
func ignoreExpected(code, want protocol.Error) protocol.Error {
	if code == want {
		return protocol.ErrNone
	}
	return code
}

func (s *TopicModel) checkCreated(m *protocol.CreateTopicsResponse, a *attempt, again bool) protocol.Error {
	if len(m.Topics) != 1 || m.Topics[0].Name != s.plan.Topic {
		s.failf("unexpected CreateTopics results: %s", violation.Outline(m.Topics))
		return protocol.ErrNone
	}
	row := &m.Topics[0]
	if again && row.ErrorCode == protocol.ErrTopicAlreadyExists {
		return protocol.ErrNone
	}
	if row.ErrorCode == protocol.ErrNone && a.version >= 5 && (row.NumPartitions != 1 || row.ReplicationFactor != 1) {
		s.failf("got %d partitions with replication factor %d, want 1 and 1", row.NumPartitions, row.ReplicationFactor)
	}
	return row.ErrorCode
}

// createDefaultTopic creates a topic with the broker's defaults.
func (s *TopicModel) createDefaultTopic(t *task.Task, name string) {
	request := protocoltest.CreateTopics(brokerTimeout, protocoltest.Topic(name, -1, -1))
	sendAndCheck(s, t, request, 4, latestVersion, func(m *protocol.CreateTopicsResponse, a *attempt) protocol.Error {
		row := &m.Topics[0]
		if row.ErrorCode == protocol.ErrTopicAlreadyExists && a.count > 1 {
			return protocol.ErrNone
		}
		if want := s.client.Hooks().BrokerConfig("num.partitions"); row.ErrorCode == protocol.ErrNone && a.version >= 5 && want != "" && fmt.Sprint(row.NumPartitions) != want {
			s.failf("%s has %d partitions, but num.partitions is %s", name, row.NumPartitions, want)
		}
		return row.ErrorCode
	})
}

// deleteTopic deletes the topic, or checks that deletion is rejected if it is disabled.
func (s *TopicModel) deleteTopic(t *task.Task) {
	want := protocol.ErrNone
	if s.client.Hooks().BrokerConfig("delete.topic.enable") == "false" {
		want = protocol.ErrTopicDeletionDisabled
	} else {
		s.client.Hooks().Ledger.MarkTopicDeleted(s.topicID)
	}
	request := &protocol.DeleteTopicsRequest{TopicNames: []string{s.plan.Topic}, TimeoutMs: int32(brokerTimeout.Milliseconds())}
	minVersion, maxVersion := int16(0), int16(5)
	if s.oneIn(2) {
		request, minVersion, maxVersion = protocoltest.DeleteTopic(s.topicID, brokerTimeout), 6, latestVersion
	}
	sendAndCheck(s, t, request, minVersion, maxVersion, func(m *protocol.DeleteTopicsResponse, a *attempt) protocol.Error {
		if len(m.Responses) != 1 {
			s.failf("version %d: topics in the response: got %d, want 1", a.version, len(m.Responses))
			return protocol.ErrNone
		}
		code := m.Responses[0].ErrorCode
		if a.count > 1 && (code == protocol.ErrUnknownTopicOrPartition || code == protocol.ErrUnknownTopicId) {
			return protocol.ErrNone
		}
		if a.want = want; code == protocol.ErrNone && want != code {
			s.failf("version %d deleted the topic although topic deletion is disabled", a.version)
			return protocol.ErrNone
		}
		return ignoreExpected(code, want)
	})
	if want == protocol.ErrNone {
		s.checkTopicUnknown(t)
	}
}

// checkTopicUnknown checks that a metadata request neither finds the topic nor creates it.
func (s *TopicModel) checkTopicUnknown(t *task.Task) {
	request := protocoltest.Metadata(s.plan.Topic)
	request.AllowAutoTopicCreation = s.client.Hooks().BrokerConfig("auto.create.topics.enable") == "false"
	sendAndCheck(s, t, request, 4, latestVersion, func(m *protocol.MetadataResponse, _ *attempt) protocol.Error {
		if len(m.Topics) != 1 || m.Topics[0].ErrorCode == protocol.ErrNone {
			s.failf("got %s, want an error for a topic that was never created", violation.Outline(m.Topics))
			return protocol.ErrNone
		}
		return ignoreExpected(m.Topics[0].ErrorCode, protocol.ErrUnknownTopicOrPartition)
	})
}

func (s *TopicModel) initProducer(t *task.Task) {
	s.producerID, s.sequence = s.allocateProducerID(t), s.client.FirstSequence(s.plan.ID)
}

// allocateProducerID returns a new producer ID.
func (s *TopicModel) allocateProducerID(t *task.Task) (id int64) {
	request := protocoltest.InitProducerID("", time.Minute)
	sendAndCheck(s, t, request, 0, latestVersion, func(m *protocol.InitProducerIdResponse, _ *attempt) protocol.Error {
		if m.ErrorCode == protocol.ErrNone {
			if id = m.ProducerId; m.ProducerEpoch != 0 {
				s.failf("epoch of a new producer: got %d, want 0", m.ProducerEpoch)
			}
			s.client.Hooks().Ledger.RecordProducerID(id)
		}
		return m.ErrorCode
	})
	return id
}
