package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// shareDrain is a record limit that no sequence reaches.
const shareDrain = 500

// fetchRequest returns a ShareFetch for no records that changes the session to the given
// partitions.
func (c *shareClient) fetchRequest(m *shareMember, partitions []int32, a *shareAcks) *kmsg.ShareFetchRequest {
	req := &kmsg.ShareFetchRequest{GroupID: &c.group, MemberID: &m.id, ShareSessionEpoch: m.sessionEpoch}
	topic := kmsg.ShareFetchRequestTopic{TopicID: c.topic.id}
	forgotten := kmsg.ShareFetchRequestForgottenTopicsData{TopicID: c.topic.id}
	for p := range int32(sharePartitions) {
		row := kmsg.ShareFetchRequestTopicPartition{Partition: p}
		isWanted, isKnown := slices.Contains(partitions, p), slices.Contains(m.fetched, p)
		hasAcks := a != nil && a.partition == p
		if hasAcks {
			req.IsRenewAck = a.isRenewAck
			row.AcknowledgementBatches = []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
				{FirstOffset: a.first, LastOffset: a.last, AcknowledgeTypes: a.types},
			}
		}
		if hasAcks || isWanted && !isKnown {
			topic.Partitions = append(topic.Partitions, row)
		}
		if !isWanted && (isKnown || hasAcks) {
			forgotten.Partitions = append(forgotten.Partitions, p)
		}
	}
	if len(topic.Partitions) > 0 {
		req.Topics = []kmsg.ShareFetchRequestTopic{topic}
	}
	if len(forgotten.Partitions) > 0 {
		req.ForgottenTopicsData = []kmsg.ShareFetchRequestForgottenTopicsData{forgotten}
	}
	return req
}

// fetch acquires up to limit records. Brokers divide records among responses differently, so it
// repeats the request until it has what it expects, and shows each offset with its delivery count.
// A limit below shareDrain uses the record_limit mode.
func (c *shareClient) fetch(m *shareMember, version int16, partitions []int32, limit int, a *shareAcks) string {
	partitions = slices.DeleteFunc(slices.Clone(partitions), func(p int32) bool { return !c.partitions[p].hasState })
	var lines []string
	var acquired [sharePartitions][]string
	c.poll(func() bool {
		req := c.fetchRequest(m, partitions, a)
		if req.IsRenewAck = req.IsRenewAck && version >= 2; limit > 0 && !req.IsRenewAck {
			req.MaxWaitMillis, req.MinBytes, req.MaxBytes = 10, 1, 1<<20
			req.MaxRecords, req.BatchSize = int32(limit), int32(limit)
			for _, p := range partitions {
				c.partitions[p].isRequested = true
			}
		}
		if limit < shareDrain/2 {
			req.ShareAcquireMode = 1
		}
		resp := callOn[*kmsg.ShareFetchResponse](c.session, m.id, version, req)
		if resp.ErrorCode != 0 {
			lines = append(lines, errorName(resp.ErrorCode))
			return true
		}
		m.sessionEpoch++
		hasErrors := false
		for _, t := range resp.Topics {
			for _, row := range t.Partitions {
				if a != nil && a.partition == row.Partition {
					lines = append(lines, c.acknowledged(m, a, row.AcknowledgeErrorCode))
				}
				if row.ErrorCode != 0 {
					lines, hasErrors = append(lines, fmt.Sprintf("p%d %s", row.Partition, errorName(row.ErrorCode))), true
				}
				records := c.acquired(m, row)
				acquired[row.Partition], limit = append(acquired[row.Partition], records...), limit-len(records)
			}
		}
		a = nil
		c.setFetched(m, partitions)
		return hasErrors || limit <= 0 || !slices.ContainsFunc(partitions, func(p int32) bool {
			return slices.ContainsFunc(c.partitions[p].records, shareRecord.isAvailable)
		})
	})
	slices.Sort(lines)
	for p, records := range acquired {
		if slices.Sort(records); len(records) > 0 {
			lines = append(lines, fmt.Sprintf("p%d acquired %s", p, strings.Join(records, " ")))
		}
	}
	return strings.Join(lines, "\n")
}

// acquired records that the member holds the records of a response, and describes them.
func (c *shareClient) acquired(m *shareMember, row kmsg.ShareFetchResponseTopicPartition) (texts []string) {
	records := c.partitions[row.Partition].records
	for _, r := range row.AcquiredRecords {
		if r.FirstOffset < 0 || r.LastOffset >= int64(len(records)) {
			c.failf("acquired offsets %d to %d of %d records", r.FirstOffset, r.LastOffset, len(records))
		}
		for offset := r.FirstOffset; offset <= r.LastOffset; offset++ {
			c.partitions[row.Partition].isLoaded = true
			records[offset] = shareRecord{holder: m, deliveries: r.DeliveryCount}
			texts = append(texts, fmt.Sprintf("%02dx%d", offset, r.DeliveryCount))
		}
	}
	return texts
}

// acknowledged applies and describes the result of an acknowledgement.
func (c *shareClient) acknowledged(m *shareMember, a *shareAcks, code int16) string {
	p, kind := &c.partitions[a.partition], "ack"
	if !p.isLoaded {
		kind = "unloaded ack"
	}
	if m.lastAcks = *a; code == 0 {
		p.acknowledge(m, a)
	}
	return fmt.Sprintf("%s p%d %d-%d %s", kind, a.partition, a.first, a.last, errorName(code))
}

func (c *shareClient) acknowledgeRequest(m *shareMember, epoch int32, a *shareAcks) *kmsg.ShareAcknowledgeRequest {
	req := &kmsg.ShareAcknowledgeRequest{GroupID: &c.group, MemberID: &m.id, ShareSessionEpoch: epoch}
	if a != nil {
		req.IsRenewAck = a.isRenewAck
		req.Topics = []kmsg.ShareAcknowledgeRequestTopic{{
			TopicID: c.topic.id,
			Partitions: []kmsg.ShareAcknowledgeRequestTopicPartition{{
				Partition: a.partition,
				AcknowledgementBatches: []kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{
					{FirstOffset: a.first, LastOffset: a.last, AcknowledgeTypes: a.types},
				},
			}},
		}}
	}
	return req
}

func (c *shareClient) acknowledge(m *shareMember, version int16, a *shareAcks) string {
	if a == nil || a.types == nil || !c.partitions[a.partition].isComparable() {
		return "nothing to acknowledge"
	}
	resp := callOn[*kmsg.ShareAcknowledgeResponse](c.session, m.id, version, c.acknowledgeRequest(m, m.sessionEpoch, a))
	if resp.ErrorCode != 0 {
		return errorName(resp.ErrorCode)
	}
	m.sessionEpoch++
	defer c.setFetched(m, m.fetched)
	return c.acknowledged(m, a, resp.Topics[0].Partitions[0].ErrorCode)
}

// misuseSession sends a request that must be rejected as a whole and leave the session unchanged.
func (c *shareClient) misuseSession(m *shareMember, how string) string {
	fault, api, _ := strings.Cut(how, "-")
	a, epoch := &shareAcks{types: []int8{ackAccept}}, m.sessionEpoch+1
	switch {
	case fault == "stale" && m.sessionEpoch > 1:
		epoch = m.sessionEpoch - 1
	case fault == "initial":
		epoch = 0
	case fault == "renew": // a renewal may not ask for records
		a, epoch = &shareAcks{types: []int8{ackRenew}, isRenewAck: true}, m.sessionEpoch
	}
	if api == "ack" {
		req := c.acknowledgeRequest(m, epoch, a)
		return errorName(callOn[*kmsg.ShareAcknowledgeResponse](c.session, m.id, 2, req).ErrorCode)
	}
	req := c.fetchRequest(m, m.fetched, a)
	req.ShareSessionEpoch, req.MaxRecords = epoch, 1
	return errorName(callOn[*kmsg.ShareFetchResponse](c.session, m.id, 2, req).ErrorCode)
}

// closeSession ends the member's share session. With refetch, the partitions in which it holds
// locks are added to the session first. Otherwise the result says whether those locks were
// released.
func (c *shareClient) closeSession(m *shareMember, how string, refetch bool) (result string) {
	var forgotten []int32
	for p := range int32(sharePartitions) {
		isHeld := func(r shareRecord) bool { return r.holder == m }
		if !slices.Contains(m.fetched, p) && slices.ContainsFunc(c.partitions[p].records, isHeld) {
			forgotten = append(forgotten, p)
		}
	}
	if refetch && forgotten != nil {
		c.fetch(m, 2, slices.Concat(m.fetched, forgotten), 0, nil)
		forgotten = nil
	}
	switch how {
	case "ack":
		req := c.acknowledgeRequest(m, -1, nil)
		result = errorName(callOn[*kmsg.ShareAcknowledgeResponse](c.session, m.id, 2, req).ErrorCode)
	case "fetch":
		req := &kmsg.ShareFetchRequest{GroupID: &c.group, MemberID: &m.id, ShareSessionEpoch: -1}
		result = errorName(callOn[*kmsg.ShareFetchResponse](c.session, m.id, 2, req).ErrorCode)
	default:
		c.disconnect(m.id)
	}
	c.await("the end of the share session", func() bool {
		req := c.acknowledgeRequest(m, m.sessionEpoch+1, nil)
		return call[*kmsg.ShareAcknowledgeResponse](c.session, 2, req).ErrorCode == kerr.ShareSessionNotFound.Code
	})
	for _, p := range m.fetched {
		c.partitions[p].release(m)
		c.awaitReleased(p)
	}
	m.sessionEpoch = 0
	c.setFetched(m, nil)
	for _, p := range forgotten {
		c.fetch(m, 2, nil, 0, nil)
		renewal := shareAckPlan{partition: p, offsets: "tail", types: []int8{ackRenew}}.resolve(c, m)
		result += "\nforgotten partition: " + c.acknowledge(m, 2, renewal)
	}
	return result
}

// expireLocks has the member acquire records with a short lock, and another one wait for them.
func (c *shareClient) expireLocks(m *shareMember, partition int32) string {
	p := &c.partitions[partition]
	if !p.hasState || !slices.ContainsFunc(p.records, shareRecord.isAvailable) {
		return "no records"
	}
	before := slices.Clone(p.records)
	c.setLockDuration(1000)
	result := c.fetch(m, 2, []int32{partition}, shareDrain, nil)
	c.setLockDuration(600_000)
	for i, r := range before {
		if r.isAvailable() {
			p.records[i].release()
		}
	}
	c.awaitReleased(partition)
	return result + "\nafter the timeout: " + c.fetch(c.member("late"), 2, []int32{partition}, shareDrain, nil)
}

// setLockDuration waits until fetches use the new duration, which is after DescribeConfigs shows
// it.
func (c *shareClient) setLockDuration(millis int32) {
	c.setGroupConfig(c.group, fmt.Sprint("share.record.lock.duration.ms=", millis))
	m := c.member("config")
	c.await("the lock duration", func() bool {
		resp := callOn[*kmsg.ShareFetchResponse](c.session, m.id, 2, c.fetchRequest(m, nil, nil))
		m.sessionEpoch++
		return resp.AcquisitionLockTimeoutMillis == millis
	})
}

// evict waits until the broker has dropped the group's share partitions from memory, which Kafka
// does when the connection of the last session closes. It leaves a session without partitions open,
// so that no eviction happens at another time.
func (c *shareClient) evict() {
	c.await("the eviction of the share partitions", func() bool {
		m := &shareMember{id: "idle"}
		c.disconnect(m.id)
		c.await("the end of the idle session", func() bool {
			req := c.acknowledgeRequest(m, 1000, nil)
			return call[*kmsg.ShareAcknowledgeResponse](c.session, 2, req).ErrorCode == kerr.ShareSessionNotFound.Code
		})
		c.fetch(m, 2, nil, 0, nil)
		for p := range int32(sharePartitions) {
			c.partitions[p].isRequested = false
			// Kafka accepts an offset below the start offset only in a share partition that it has
			// loaded.
			probe := &shareAcks{partition: p, first: -1, last: -1, types: []int8{ackAccept}}
			req := c.acknowledgeRequest(m, 1+p, probe)
			resp := callOn[*kmsg.ShareAcknowledgeResponse](c.session, m.id, 2, req)
			if resp.ErrorCode != 0 || resp.Topics[0].Partitions[0].ErrorCode == 0 {
				return false
			}
		}
		return true
	})
}
