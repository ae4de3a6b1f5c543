package workload

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The lies assume topics with one partition.

type (
	produced = kmsg.ProduceResponseTopicPartition
	fetched  = kmsg.FetchResponseTopicPartition
)

// onSend applies a change to the batches of a workload's topic, except for the end records.
func onSend(workload string, change func(x *exchange, batch *[]byte) bool) lie {
	return on(func(x *exchange, request *kmsg.ProduceRequest) bool {
		topic := request.Topics[0]
		batch := &topic.Partitions[0].Records
		isInTopic := x.isTopicOf(workload, topic.TopicID) || strings.HasSuffix(topic.Topic, "-"+workload)
		return isInTopic && !bytes.Contains(*batch, []byte(endID.String())) && change(x, batch)
	})
}

func (x *exchange) produce() *produced {
	return &x.forward().(*kmsg.ProduceResponse).Topics[0].Partitions[0]
}

func editRecords(workload string, edit func(*kmsg.RecordBatch, *kmsg.Record)) lie {
	return onSend(workload, func(x *exchange, batch *[]byte) bool {
		*batch = editBatch(*batch, edit)
		return x.produce().ErrorCode == 0
	})
}

func editAcks(edit func(*produced)) lie {
	return onSend(Producers, func(x *exchange, _ *[]byte) bool {
		edit(x.produce())
		return true
	})
}

func withoutProducerID(batch *kmsg.RecordBatch, _ *kmsg.Record) {
	batch.ProducerID, batch.ProducerEpoch, batch.FirstSequence = -1, -1, -1
}

func appendTwice(x *exchange, batch *[]byte) bool {
	first := x.forward()
	x.response, *batch = nil, editBatch(*batch, withoutProducerID)
	isStored := x.produce().ErrorCode == 0
	x.response = first
	return isStored
}

func misplaceTombstone(_ *kmsg.RecordBatch, record *kmsg.Record) {
	if record.Value == nil {
		record.Key = []byte(registerPrefix + "other")
	}
}

// The clients whose fetches a lie changes.
func byReaders(request *kmsg.FetchRequest) bool { return request.MaxWaitMillis == 0 }
func byGroups(request *kmsg.FetchRequest) bool  { return !byReaders(request) }

// editFetches replaces the batches of the responses that have any.
func editFetches(workload string, applies func(*kmsg.FetchRequest) bool, edit func(*fetched, [][]byte) [][]byte) lie {
	return on(func(x *exchange, request *kmsg.FetchRequest) bool {
		topics := x.forward().(*kmsg.FetchResponse).Topics
		if !applies(request) || len(topics) == 0 || !x.isTopicOf(workload, topics[0].TopicID) {
			return false
		}
		p := &topics[0].Partitions[0]
		original := bytes.Clone(p.RecordBatches)
		if batches := splitBatches(p.RecordBatches); len(batches) > 0 {
			p.RecordBatches = bytes.Join(edit(p, batches), nil)
		}
		if len(p.RecordBatches) == 0 && len(original) > 0 { // as a broker without records would
			x.mu.Unlock()
			defer x.mu.Lock()
			<-time.After(time.Duration(request.MaxWaitMillis) * time.Millisecond)
		}
		return !bytes.Equal(original, p.RecordBatches)
	})
}

func baseOffset(batch []byte) int64 { return int64(binary.BigEndian.Uint64(batch)) }

// hideBatch hides the first batch after the probe's record.
func hideBatch(_ *fetched, batches [][]byte) [][]byte {
	return slices.DeleteFunc(batches, func(batch []byte) bool { return baseOffset(batch) == 1 })
}

func reverseBatches(_ *fetched, batches [][]byte) [][]byte {
	slices.Reverse(batches)
	return batches
}

func flipBit(_ *fetched, batches [][]byte) [][]byte {
	batches[0][len(batches[0])-1] ^= 1
	return batches
}

func withhold(p *fetched, _ [][]byte) [][]byte {
	p.LastStableOffset = 0
	return nil
}

// tearTransactions replaces the first record of each transaction with one that the history omits.
func tearTransactions(batch *kmsg.RecordBatch, record *kmsg.Record) {
	if bytes.HasSuffix(record.Key, []byte(".0")) {
		words := strings.Fields(string(record.Value))
		other := endID.encode(words[len(words)-1], string(record.Key), batch.FirstTimestamp+record.TimestampDelta64)
		record.Value, record.Headers[0].Value = other.Value, other.Headers[0].Value
	}
}

func readUncommitted(_ *exchange, request *kmsg.FetchRequest) bool {
	request.IsolationLevel = 0
	return true
}

func staleEnd(x *exchange, _ *kmsg.ListOffsetsRequest) bool {
	x.forward().(*kmsg.ListOffsetsResponse).Topics[0].Partitions[0].Offset = 0
	return true
}

// ignoreCommits responds without asking the broker.
func ignoreCommits(code int16) lie {
	return on(func(x *exchange, request *kmsg.OffsetCommitRequest) bool {
		topic := request.Topics[0]
		x.response = &kmsg.OffsetCommitResponse{Version: request.Version, Topics: []kmsg.OffsetCommitResponseTopic{{
			Topic: topic.Topic, TopicID: topic.TopicID, Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: code}},
		}}}
		return true
	})
}

// forgetStartOffsets responds to members, which use the batched form, that nothing is committed.
func forgetStartOffsets(x *exchange, _ *kmsg.OffsetFetchRequest) (hasStruck bool) {
	for _, group := range x.forward().(*kmsg.OffsetFetchResponse).Groups {
		for _, topic := range group.Topics {
			hasStruck = topic.Partitions[0].Offset > 0
			topic.Partitions[0].Offset = -1
		}
	}
	return hasStruck
}

// showAbortedInputs hides the aborted transactions from the loop of ExactlyOnce, and from no reader.
func showAbortedInputs(x *exchange, request *kmsg.FetchRequest) bool {
	topics := x.forward().(*kmsg.FetchResponse).Topics
	if request.Topics[0].Partitions[0].PartitionMaxBytes != inputFetchBytes || len(topics) == 0 {
		return false
	}
	topics[0].Partitions[0].AbortedTransactions = nil
	return true
}

func assignToAll(x *exchange, request *kmsg.SyncGroupRequest) bool {
	topic := strings.TrimSuffix(request.Group, ClassicGroups) + Producers
	all := kmsg.ConsumerMemberAssignment{Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: topic, Partitions: []int32{0}}}}
	x.forward().(*kmsg.SyncGroupResponse).MemberAssignment = all.AppendTo(nil)
	return true
}

func endAllWith(commit bool) lie {
	return on(func(_ *exchange, request *kmsg.EndTxnRequest) bool {
		isChanged := request.Commit != commit
		request.Commit = commit
		return isChanged
	})
}

// editCommitCode replaces one error code in the responses to the commits of transactions.
func editCommitCode(from, to int16) lie {
	return on(func(x *exchange, request *kmsg.EndTxnRequest) bool {
		response := x.forward().(*kmsg.EndTxnResponse)
		if !request.Commit || response.ErrorCode != from {
			return false
		}
		response.ErrorCode, response.ProducerID = to, -1
		return true
	})
}

func rejectCommits(x *exchange, request *kmsg.EndTxnRequest) bool {
	if request.Commit {
		x.response = &kmsg.EndTxnResponse{Version: request.Version, ErrorCode: kerr.InvalidTxnState.Code}
	}
	return request.Commit
}

func editTransactionalOffset(edit func(int64) int64) lie {
	return on(func(_ *exchange, request *kmsg.TxnOffsetCommitRequest) bool {
		p := &request.Topics[0].Partitions[0]
		p.Offset = edit(p.Offset)
		return true
	})
}

// releaseAll turns each acknowledgement of a share consumer into a release.
func releaseAll() lie {
	release := func(types []int8) {
		const gap, release = 0, 2
		for i := range types {
			if types[i] != gap {
				types[i] = release
			}
		}
	}
	return both(on(func(_ *exchange, request *kmsg.ShareFetchRequest) bool {
		for _, topic := range request.Topics {
			for _, batch := range topic.Partitions[0].AcknowledgementBatches {
				release(batch.AcknowledgeTypes)
			}
		}
		return true
	}), on(func(_ *exchange, request *kmsg.ShareAcknowledgeRequest) bool {
		for _, topic := range request.Topics {
			for _, batch := range topic.Partitions[0].AcknowledgementBatches {
				release(batch.AcknowledgeTypes)
			}
		}
		return true
	}))
}
