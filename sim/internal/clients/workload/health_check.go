package workload

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/clients/client"
)

// HealthCheckPlan configures a HealthCheck.
type HealthCheckPlan struct {
	Attempt              int  // the number of abandoned checks in this run, whose topics may still exist
	Groups, Transactions bool // include them; set if the internal topic is configured to be small
	// OffsetRetention is how long the offsets of an empty group are retained, or 0 if that is too
	// long to test. OffsetRetentionCheck is the interval at which brokers look for expired offsets.
	OffsetRetention, OffsetRetentionCheck time.Duration
	// RecordLatency is called with the duration of each operation.
	RecordLatency func(round int, what string, span time.Duration)
	// ReadMetrics sums a topic's metrics over all brokers and passes the result to done.
	ReadMetrics func(topic string, done func(TopicMetrics))
}

// TopicMetrics holds a topic's counters, summed over all brokers.
type TopicMetrics struct {
	Records, Bytes, Batches, Fetched int64
}

// HealthCheck performs each kind of operation after all faults and other clients have stopped, so
// it can predict every response and bound every latency. It runs several identical rounds, and a
// later round must be no slower than allowed for the first.
type HealthCheck struct {
	client      *client.Client
	plan        HealthCheckPlan
	task        *task.Task
	round       int
	operation   string
	randomCount uint64
	expected    TopicMetrics
	done        bool

	topic      string
	topicID    protocol.UUID
	leaders    []string // addresses by partition
	endOffsets []int64
}

// healthCheckRounds is the number of times that each operation is performed.
const healthCheckRounds = 2

const healthCheckPartitions = 4

// StartHealthCheck starts the health check.
func StartHealthCheck(c *client.Client, p HealthCheckPlan) *HealthCheck {
	u := &HealthCheck{client: c, plan: p}
	c.Go("check up", func(t *task.Task) {
		u.task = t
		for u.round = range healthCheckRounds {
			u.runRound()
		}
		u.done = true
	})
	return u
}

// Done reports whether all rounds have completed.
func (u *HealthCheck) Done() bool { return u.done }

// Pending describes the current operation.
func (u *HealthCheck) Pending() string {
	return fmt.Sprintf("the health check is waiting to %s in round %d", u.operation, u.round+1)
}

func (u *HealthCheck) now() task.Instant { return u.client.Now() }

func (u *HealthCheck) failf(format string, args ...any) {
	u.client.Hooks().Violate("WrongAnswer", fmt.Sprintf("health check (%s, round %d): ",
		u.operation, u.round+1)+fmt.Sprintf(format, args...))
}

func (u *HealthCheck) randomBroker() string {
	u.randomCount++
	all := u.client.Brokers()
	return all[u.client.Random(uint64(len(all)), StreamHealthCheck, u.randomCount)]
}

// measure retries an operation until it succeeds and records the total time. Retries are needed
// because a change takes a moment to reach all brokers.
func (u *HealthCheck) measure(what string, try func() protocol.Error) {
	u.operation = what
	for began := u.now(); ; u.task.Sleep(u.now().Add(5 * time.Millisecond)) {
		if code := try(); code == protocol.ErrNone {
			u.plan.RecordLatency(u.round, what, u.now().Sub(began))
			return
		}
	}
}

// send sends a request and returns the error code that read extracts from the response.
func (u *HealthCheck) send(address string, m protocol.Message, version int16, read func(protocol.Message) protocol.Error) protocol.Error {
	reply, err := u.client.SharedConn(address, true).Send(m, version, client.RequestTimeout).Wait(u.task)
	u.client.Hooks().CountOperation()
	if err != nil {
		return protocol.ErrNetworkException
	}
	defer reply.Release()
	return read(reply.Message)
}

// runRound performs every operation once, on a new topic.
func (u *HealthCheck) runRound() {
	u.topic, u.expected = fmt.Sprint("checkup-", u.plan.Attempt*healthCheckRounds+u.round), TopicMetrics{}
	u.measure("create a topic", u.createTopic)
	u.measure("find its leaders", u.findLeaders)
	u.endOffsets = make([]int64, healthCheckPartitions)
	for p := range int32(healthCheckPartitions) {
		u.measure("write", func() protocol.Error { return u.produce(p, 3) })
	}
	u.measure("list end offsets", u.checkEndOffsets)
	u.fetchInSessions()
	if u.plan.Groups {
		u.commitOffset()
	}
	if u.plan.Transactions {
		u.runTransactions()
	}
	u.measure("alter a config", u.alterConfig)
	u.measure("delete records", u.deleteRecords)
	u.checkMetrics()
	if u.client.Hooks().BrokerConfig("delete.topic.enable") != "false" {
		u.measure("delete the topic", u.deleteTopic)
	}
}

func (u *HealthCheck) createTopic() protocol.Error {
	topic := protocoltest.Topic(u.topic, healthCheckPartitions, -1, "retention.ms", "-1", "retention.bytes", "-1")
	return u.send(u.randomBroker(), protocoltest.CreateTopics(time.Second, topic), 7, func(m protocol.Message) protocol.Error {
		row := &m.(*protocol.CreateTopicsResponse).Topics[0]
		u.topicID = row.TopicId
		return row.ErrorCode
	})
}

func (u *HealthCheck) findLeaders() protocol.Error {
	u.leaders = make([]string, healthCheckPartitions)
	request := protocoltest.MetadataWithoutAutoCreate(u.topic)
	return u.send(u.randomBroker(), request, 12, func(m protocol.Message) protocol.Error {
		response := m.(*protocol.MetadataResponse)
		if code := response.Topics[0].ErrorCode; code != protocol.ErrNone {
			return code
		}
		for _, p := range response.Topics[0].Partitions {
			for _, b := range response.Brokers {
				if b.NodeId == p.LeaderId {
					u.leaders[p.PartitionIndex] = client.JoinAddress(b.Host, b.Port)
				}
			}
			if u.leaders[p.PartitionIndex] == "" {
				return protocol.ErrLeaderNotAvailable
			}
		}
		return protocol.ErrNone
	})
}

// checkEndOffsets checks the end offsets of all partitions.
func (u *HealthCheck) checkEndOffsets() protocol.Error {
	for p := range int32(healthCheckPartitions) {
		request := protocoltest.ListOffsets(u.topic, p, client.LatestTimestamp)
		code := u.send(u.leaders[p], request, 7, func(m protocol.Message) protocol.Error {
			found := &m.(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
			if found.ErrorCode == protocol.ErrNone && found.Offset != u.endOffsets[p] {
				u.failf("partition %d ends at %d, want %d", p, found.Offset, u.endOffsets[p])
			}
			return found.ErrorCode
		})
		if code != protocol.ErrNone {
			return code
		}
	}
	return protocol.ErrNone
}

func (u *HealthCheck) alterConfig() protocol.Error {
	request := protocoltest.IncrementalAlterConfigs(client.ResourceTopic, u.topic, "retention.ms", "86400000")
	return u.send(u.randomBroker(), request, 1, func(m protocol.Message) protocol.Error {
		return m.(*protocol.IncrementalAlterConfigsResponse).Responses[0].ErrorCode
	})
}

// deleteRecords deletes the first record of a partition.
func (u *HealthCheck) deleteRecords() protocol.Error {
	request := protocoltest.DeleteRecords(u.topic, 0, 1, time.Second)
	return u.send(u.leaders[0], request, 2, func(m protocol.Message) protocol.Error {
		got := &m.(*protocol.DeleteRecordsResponse).Topics[0].Partitions[0]
		if got.ErrorCode == protocol.ErrNone && got.LowWatermark != 1 {
			u.failf("low watermark: got %d, want 1", got.LowWatermark)
		}
		return got.ErrorCode
	})
}

func (u *HealthCheck) deleteTopic() protocol.Error {
	u.client.Hooks().Ledger.MarkTopicDeleted(u.topicID)
	request := protocoltest.DeleteTopic(u.topicID, time.Second)
	return u.send(u.randomBroker(), request, 6, func(m protocol.Message) protocol.Error {
		return m.(*protocol.DeleteTopicsResponse).Responses[0].ErrorCode
	})
}

// checkMetrics compares the brokers' counters with what the client produced and fetched.
func (u *HealthCheck) checkMetrics() {
	u.operation = "count"
	counted, isCounted := TopicMetrics{}, false
	u.plan.ReadMetrics(u.topic, func(c TopicMetrics) { counted, isCounted = c, true })
	for !isCounted {
		u.task.Sleep(u.now().Add(time.Millisecond))
	}
	if u.client.Hooks().BrokerConfig("compression.type") != "" { // brokers recompress batches, which changes their size
		counted.Bytes = u.expected.Bytes
	}
	if counted != u.expected {
		u.failf("topic metrics summed over all brokers: %s", violation.Mismatch(counted, u.expected))
	}
}
