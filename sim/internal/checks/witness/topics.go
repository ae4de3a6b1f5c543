package witness

import (
	"fmt"

	"barnabas/core/task"
	"barnabas/linearizability"
)

// A topic name is a register whose value is the topic ID. No response has a metadata offset, so the
// simulator supplies the offsets from inside the broker.

// topicChange is the creation or the deletion of the topic with an ID.
type topicChange struct {
	kind linearizability.Kind
	id   [16]byte
}

// TopicRecordCommitted notes the metadata offset of the record that creates or deletes a topic.
func (w *Witness) TopicRecordCommitted(kind linearizability.Kind, id [16]byte, offset int64) {
	if w.topicRecords == nil {
		w.topicRecords = make(map[topicChange]int64)
	}
	w.topicRecords[topicChange{kind, id}] = offset
}

// TopicChanged records the creation or deletion of a topic, in a request that began at call.
func (w *Witness) TopicChanged(kind linearizability.Kind, client uint32, call task.Instant, name string, id [16]byte, outcome linearizability.Outcome) {
	offset, known := w.topicRecords[topicChange{kind, id}]
	if !known || outcome != linearizability.OK {
		offset = -1
	}
	w.addTopicOperation(kind, client, call, name, fmt.Sprintf("%x", id), offset, outcome)
}

// TopicRead records a lookup of a topic's ID that began at call, in the metadata image that ends at
// imageEnd. id is zero if the topic does not exist.
func (w *Witness) TopicRead(client uint32, call task.Instant, name string, id [16]byte, imageEnd int64) {
	value := ""
	if id != [16]byte{} {
		value = fmt.Sprintf("%x", id)
	}
	w.addTopicOperation(linearizability.Get, client, call, name, value, imageEnd, linearizability.OK)
}

// TopicKeyPrefix begins the key of every topic's register.
const TopicKeyPrefix = "topic/"

func (w *Witness) addTopicOperation(
	kind linearizability.Kind, client uint32, call task.Instant, name, value string, offset int64, outcome linearizability.Outcome,
) {
	w.history.Add(linearizability.Operation{
		Kind: kind, Outcome: outcome, Client: client, Epoch: linearizability.NoEpoch, Offset: -1,
		Call: int64(call), Return: int64(w.now()),
		Register: &linearizability.Register{Key: TopicKeyPrefix + name, Value: value, Metadata: offset},
	})
}
