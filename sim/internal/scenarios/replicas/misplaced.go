package replicas

// In the misplaced scenario, a leader's segment is damaged where no batch's CRC can tell (rules J43 and
// J44). The leader must serve no wrong batch, and must repair the segment once its follower returns.

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The batches of twinTopic have the offsets, epochs and sizes of those of tableTopic, but other values.
const twinTopic = "twin"

type misplacedModel struct {
	*scenario.Run
	leader, follower int32
	batches          []scenario.Batch
}

func playMisplaced(r *scenario.Run) {
	ids := scenario.Shuffled(r, r.Brokers())
	m := &misplacedModel{Run: r, leader: ids[0], follower: ids[1]}
	m.fill()
	m.batches = r.ReadBatches(tableTopic, 0, 0, false)
	for range 3 {
		stopInTurn(r, m.follower, m.leader)
		maxOffline := m.damage()
		r.Start(m.leader)
		r.Settle()
		if offline := m.countOffline(); offline > maxOffline {
			r.Wrong("batches that cannot be fetched: got %d, want at most %d", offline, maxOffline)
		}
		r.Start(m.follower)
		r.Calm()
		r.Within(2*scenario.RecoveryTimeout, func() string {
			if m.countOffline() > 0 || replicaAt(r, m.leader, tableTopic, 0).Log.IsCorrupt() {
				return "the damaged segment is not repaired"
			}
			return ""
		})
		r.Sleep(time.Second) // the controller learns of the repair from a heartbeat
	}
}

// fill writes both topics in several leader epochs, and lets a compaction finish.
func (m *misplacedModel) fill() {
	const count = 48
	topics, policy := []string{tableTopic, twinTopic}, scenario.Pick(m, "delete", "compact")
	for _, topic := range topics {
		m.MakeTopicOn(topic, [][]int32{{m.leader, m.follower}}, "cleanup.policy", policy,
			"min.cleanable.dirty.ratio", "0", "internal.segment.bytes", "16000")
	}
	for i := range count {
		key, size := fmt.Sprint(scenario.Pick(m, i, i, 0)), scenario.Pick(m, 10, 100, 200, 500, 2000)
		hasElection := m.OneIn(8)
		for n, topic := range topics {
			if hasElection {
				m.ElectLeader(topic, 0, m.follower)
				m.ElectLeader(topic, 0, m.leader)
			}
			record := scenario.Record{Time: m.Wall(), Key: []byte(key), Value: bytes.Repeat([]byte{'a' + byte(n)}, size)}
			m.Write(topic, 0, &scenario.Batch{Records: []scenario.Record{record}})
		}
	}
	m.Sleep(time.Second)
	for _, topic := range topics {
		m.Set(scenario.TopicSettings, topic, "min.compaction.lag.ms", neverMillis)
	}
	m.Sleep(time.Second) // until a running compaction has ended
}

// damage damages one of the leader's segments, and returns how many batches that may take offline.
func (m *misplacedModel) damage() (maxOffline int) {
	const lengthAt, lengthEnd, magicAt, crcEnd = 8, 12, 16, 21
	const lastOfOffset, lastOfEpoch = 7, 15 // a flip in these bytes gives the most plausible values
	disk := m.Disk(m.leader)
	paths := slices.DeleteFunc(disk.Files(), func(path string) bool {
		content, _ := disk.Bytes(path)
		return !strings.HasPrefix(path, "data/"+tableTopic+"-0/") || !strings.HasSuffix(path, ".log") || len(content) == 0
	})
	path := scenario.Pick(m, paths...)
	content, _ := disk.Bytes(path)
	foreign, _ := disk.Bytes(strings.Replace(path, tableTopic, twinTopic, 1))
	if len(foreign) == len(content) && m.OneIn(3) {
		from := m.Below(len(content)) / env.BlockBytes * env.BlockBytes
		m.Step("the block at %d of %s is replaced by that of %s", from, path, twinTopic)
		disk.Rewrite(path, func(p []byte) []byte {
			copy(p[from:min(from+env.BlockBytes, len(p))], foreign[from:])
			return p
		})
		return len(m.batches)
	}
	var positions, epochEnds []int
	for at := 0; at+crcEnd <= len(content) && content[at+magicAt] != 0; {
		next := at + lengthEnd + int(binary.BigEndian.Uint32(content[at+lengthAt:]))
		if next+crcEnd <= len(content) && content[next+lastOfEpoch] > content[at+lastOfEpoch] {
			epochEnds = append(epochEnds, at)
		}
		positions, at = append(positions, at), next
	}
	field := scenario.Pick(m, lastOfOffset, lastOfEpoch, m.Below(crcEnd), m.Below(crcEnd))
	at, bit := scenario.Pick(m, positions...)+field, scenario.Pick(m, 0, 1, m.Below(8))
	if len(epochEnds) > 0 && m.OneIn(2) { // the epochs stay in order, so only the checksum shows this flip
		field, at, bit = lastOfEpoch, scenario.Pick(m, epochEnds...)+lastOfEpoch, 0
	}
	m.Step("bit %d flips in byte %d of the header at %d of %s", bit, field, at-field, path)
	disk.Rewrite(path, func(p []byte) []byte {
		p[at] ^= 1 << bit
		return p
	})
	return 1
}

// countOffline fetches each batch from the leader, and returns how many it does not serve. What it
// serves must be what was written.
func (m *misplacedModel) countOffline() (offline int) {
	for i, want := range m.batches {
		request := m.FetchRequest(tableTopic, 0, want.First)
		request.MinBytes, request.MaxWaitMs = 1, 200
		request.Topics[0].Partitions[0].PartitionMaxBytes = scenario.Pick[int32](m, 1, 5000)
		response := scenario.Call[*protocol.FetchResponse](m.To(m.leader), request, scenario.Latest)
		batches, err := scenario.ParseBatches(response.Responses[0].Partitions[0].Records.Bytes)
		if err != nil {
			m.Wrong("a fetch from offset %d: %v", want.First, err)
		}
		if len(batches) == 0 {
			offline++
			continue
		}
		// A response merges consecutive empty batches, so only the others can be compared.
		got, rest := withRecords(batches), withRecords(m.batches[i:])
		count := max(len(got), min(len(want.Records), 1))
		scenario.Same(m.Run, fmt.Sprint("the batches from offset ", want.First), got, rest[:min(count, len(rest))])
	}
	return offline
}

func withRecords(batches []scenario.Batch) []scenario.Batch {
	return slices.DeleteFunc(slices.Clone(batches), func(b scenario.Batch) bool { return len(b.Records) == 0 })
}
