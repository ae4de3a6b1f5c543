package queues

// The test cases in this file reject records of groups that name their dead-letter topic (KIP-1191), or
// whose dead-letter topic is too small for the records.

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core"
	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

const (
	namedTopicConfig = "errors.deadletterqueue.topic.name"
	optInConfig      = "errors.deadletterqueue.group.enable"
)

func deadLettersSetup(d *scenario.Draws) scenario.Setup {
	return baseSetup(d).With(deadLetterConfig, deadLetterPrefix)
}

func deadLetterTopics(r *scenario.Run) {
	for i, testCase := range scenario.Shuffled(r, []func(*fixture){namedTopic, forbiddenTopic, oversizedRecords, deletedBeforeRetry, deletedBeforeFetch, stuckRecords}) {
		l := newFixture(r, fmt.Sprint("group", i), createTopic(r, fmt.Sprint("source", i), 1)[0])
		l.group.setLockDuration(r, longLock)
		testCase(l)
		l.closeSessions()
	}
}

// writeAndReject writes one batch to the empty partition, and rejects its records.
func (l *fixture) writeAndReject(b *scenario.Batch) {
	l.Write(l.topic, 0, b)
	s, last := l.newSession("one"), int64(len(b.Records)-1)
	l.fetchRange(s, 0, last, 1)
	l.acknowledgeRange(s, 0, last, reject)
}

// expectDeadLetters waits until count records are archived. The topic must then have a dead letter for each,
// with the key and the value that want returns for the source offset.
func (l *fixture) expectDeadLetters(topic string, count int64, want func(offset int64) (key, value []byte)) {
	l.awaitStart(count)
	letters := l.Read(topic, 0, 0, false)
	scenario.Same(l.Run, "number of dead letters", int64(len(letters)), count)
	for offset, one := range letters {
		headers := make(map[string]string)
		for _, h := range one.Headers {
			headers[strings.TrimPrefix(h.Key, "__dlq.errors.")] = string(h.Value)
		}
		scenario.Same(l.Run, "origin of a dead letter", headers["topic"]+"@"+headers["offset"], fmt.Sprint(l.topic, "@", offset))
		key, value := want(int64(offset))
		scenario.Same(l.Run, "key and value of a dead letter", fmt.Sprintf("%#v %#v", one.Key, one.Value), fmt.Sprintf("%#v %#v", key, value))
	}
}

// namedTopic checks what is copied. A compacted topic needs a key, and must not get a tombstone.
func namedTopic(l *fixture) {
	const count = 3
	name, copies, policy := "dlq."+l.topic, l.OneIn(3), scenario.Pick(l, "delete", "compact")
	l.MakeTopic(name, 1, optInConfig, "true", "cleanup.policy", policy)
	l.group.setConfig(l.Run, namedTopicConfig, name)
	l.group.setConfig(l.Run, "errors.deadletterqueue.copy.record.enable", fmt.Sprint(copies))
	l.writeAndReject(l.newBatch(l.Run, count, 0, dataEntry))
	l.expectDeadLetters(name, count, func(offset int64) (key, value []byte) {
		switch {
		case copies:
			return l.recordAt(offset).Key, l.recordAt(offset).Value
		case policy == "compact":
			return fmt.Appendf(nil, "%v@%d", l.partition, offset), []byte{}
		}
		return nil, nil
	})
}

// expectPending checks that the rejected records wait for their dead letters, and that the topic gets none.
func (l *fixture) expectPending(topic string) {
	ops.AwaitBlocked(l.Run, l.leader(l.Run), "dead-letter")
	l.Sleep(1500 * time.Millisecond) // a retry
	scenario.Same(l.Run, "start offset while dead letters are pending", readPersisted(l.Run, l.sharePartition).StartOffset, 0)
	if l.Partition(topic, 0) != nil {
		scenario.Same(l.Run, "records in "+topic, l.Read(topic, 0, 0, false), nil)
	}
}

// forbiddenTopic names a topic that lacks the prefix, one that has not opted in, and one that does not exist.
func forbiddenTopic(l *fixture) {
	const autoCreate = "errors.deadletterqueue.auto.create.topics.enable"
	unprefixed, closed, missing := "other."+l.topic, "dlq.closed", "dlq.missing"
	l.MakeTopic(unprefixed, 1, optInConfig, "true")
	l.MakeTopic(closed, 1)
	for i, name := range []string{unprefixed, closed, missing} {
		l.group.setConfig(l.Run, namedTopicConfig, name)
		if i == 0 {
			l.writeAndReject(l.newBatch(l.Run, 2, 0, dataEntry))
		}
		l.expectPending(name)
	}
	l.Set(scenario.BrokerSettings, "", autoCreate, "true")
	l.expectDeadLetters(missing, 2, func(int64) (key, value []byte) { return nil, nil })
	l.Set(scenario.BrokerSettings, "", autoCreate, "")
}

// oversizedRecords rejects records that fit into the topic only one by one, only compressed, or not at all.
// The last kind gets a dead letter without the value.
func oversizedRecords(l *fixture) {
	const limit = 1000
	noise := make([]byte, 2*limit)
	for i := range noise {
		noise[i] = byte(l.Below(256))
	}
	half := string(noise[:limit/2])
	b := l.Values(scenario.Shuffled(l, []string{half, half, half, strings.Repeat("v", 3*limit), string(noise)})...)
	l.MakeTopic(deadLetterTopic(l.group), 1, "max.message.bytes", fmt.Sprint(limit))
	l.writeAndReject(b)
	l.expectDeadLetters(deadLetterTopic(l.group), int64(len(b.Records)), func(offset int64) (key, value []byte) {
		if value = b.Records[offset].Value; len(value) == len(noise) {
			return nil, []byte{}
		}
		return nil, value
	})
}

func deletedBeforeRetry(l *fixture) { deletePending(l, func() { l.awaitStart(2) }) }
func deletedBeforeFetch(l *fixture) { deletePending(l, func() {}) }

// deletePending deletes a batch whose dead letters are pending. Either their retry or the next fetch notices
// that first. The share partition must then be neither blocked nor reported as blocked.
func deletePending(l *fixture, beforeFetch func()) {
	const name = "dlq.late"
	l.group.setConfig(l.Run, namedTopicConfig, name)
	l.writeAndReject(l.newBatch(l.Run, 2, 0, dataEntry))
	l.write(l.Run, 1, 0)
	l.expectPending(name)
	ops.DeleteRecords(l.Run, l.topic, 0, 2)
	beforeFetch()
	l.fetchRange(l.sessions[0], 2, 2, 1)
	l.acknowledgeRange(l.sessions[0], 2, 2, accept)
	l.awaitStart(3)
	ops.AwaitUnblocked(l.Run, l.leader(l.Run), "dead-letter")
}

// stuckRecords checks what barnabas group describe and the metrics report about redelivered records.
func stuckRecords(l *fixture) {
	l.write(l.Run, 4, 0)
	one, two := l.newSession("one"), l.newSession("two")
	l.fetchRange(one, 0, 3, 1)
	l.acknowledgeRange(one, 0, 0, accept)
	l.acknowledgeRange(one, 1, 1, release)
	l.fetchRange(two, 1, 1, 2)
	l.acknowledgeRange(one, 3, 3, release)
	request := protocoltest.DescribeConfigs(scenario.GroupSettings, l.group.name, api.SharePartitionsKey)
	response := scenario.Call[*protocol.DescribeConfigsResponse](l.To(l.leader(l.Run)), request, scenario.Latest)
	l.Expect(response)
	scenario.Same(l.Run, "number of entries", len(response.Results[0].Configs), 2)
	stats, err := api.ParseSharePartition(l.group.name, response.Results[0].Configs[1].Value.Value)
	scenario.Same(l.Run, "error", err, nil)
	got := fmt.Sprintf("%s: %d to %d, %d open, %d locked", stats.Topic, stats.Start, stats.End, stats.Open, stats.Locked)
	for _, s := range stats.Stuck {
		got += fmt.Sprintf("; %d-%d %d times to %s", s.First, s.Last, s.Tries, s.Member)
	}
	scenario.Same(l.Run, "share partition", got, l.topic+": 1 to 4, 3 open, 2 locked; 1-1 2 times to two; 3-3 1 times to one")

	coordinator := l.Coordinator(scenario.ShareCoordinator, stateKey(l.group.name, l.partition))
	lag := int64(-1)
	l.Count(coordinator, func(m core.Metrics) {
		for _, row := range m.ByGroupTopic {
			if row.Group == l.group.name {
				lag = row.Lag
			}
		}
	})
	l.Within(scenario.RecoveryTimeout, func() string { return diff("lag in the metrics", lag, 3) })
}
