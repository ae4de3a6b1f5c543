package chaos

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

// tracePaths finds the inputs' copies in the other topics that the service reads, such as a retry
// topic. It sets no path if any of those records is unreadable or lacks the ID of an input.
func (r *seedRun) tracePaths(deliveries []clustertest.Delivery) {
	var topics []string
	for key := range r.groups.commits {
		if !slices.Contains(r.inputs, key.topic) && !slices.Contains(topics, key.topic) {
			topics = append(topics, key.topic)
		}
	}
	if len(topics) == 0 || len(deliveries) == 0 {
		return
	}
	ranges, err := listStableRanges(r.session, topics)
	if err != nil {
		return
	}
	copies := make(map[position][]clustertest.Record) // by input
	stages := reader{check: &r.check, session: r.session, schemas: r.schemas}
	err = stages.readSide(&side{}, ranges, func(record *kgo.Record, at position) error {
		e := r.findInput(r.found, record)
		if e == nil {
			return errors.New("has no input")
		}
		copies[e.inputs[0]] = append(copies[e.inputs[0]], at.record())
		return nil
	})
	if err != nil {
		return
	}
	for at, d := range deliveries {
		deliveries[at].Path = append(copies[position{topicPartition{d.Input.Topic, d.Input.Partition}, d.Input.Offset}], d.Input)
	}
}

// findInput returns the input of a record that has the form of an input or of an output, or nil.
func (c *check) findInput(found *snapshot, record *kgo.Record) *entry {
	for _, m := range []matcher{c.inputID, c.outputID} {
		id, _ := m.id(record)
		if e := found.byID[shorten(id)]; e != nil && len(e.inputs) > 0 {
			return e
		}
	}
	return nil
}
