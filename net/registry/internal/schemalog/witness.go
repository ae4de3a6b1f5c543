package schemalog

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/registry/internal/state"
)

// WitnessSuffix is appended to the name of the schemas topic to name its witness.
const WitnessSuffix = "_highest_id"

// witness reads the topic that remembers the highest id, in case the schemas topic loses it.
// It has one key per context. The context precedes the id in the value too, because release 0.5 takes
// every number for an id of the default context.
type witness struct {
	cursor
	highestIDs map[state.Context]int32
}

func newWitness(client *kgo.Client, schemasTopic string) *witness {
	return &witness{
		cursor:     cursor{client: client, topic: schemasTopic + WitnessSuffix, skipsDeletion: true},
		highestIDs: map[state.Context]int32{},
	}
}

func (w *witness) refresh(ctx context.Context) error {
	topicID, found := w.topicID, map[state.Context]int32{}
	err := w.read(ctx, toHighWatermark, func(r *kgo.Record) {
		c, number := state.SplitSubject(string(r.Value))
		if id, err := strconv.ParseInt(number, 10, 32); err == nil && id > 0 && !r.Attrs.IsControl() {
			found[c] = max(found[c], int32(id))
		}
	})
	if w.topicID != topicID { // a re-created witness needs all ids again
		clear(w.highestIDs)
	}
	for c, id := range found {
		w.highestIDs[c] = max(w.highestIDs[c], id)
	}
	return err
}

// highestID returns the highest id of any context, or 0.
func (w *witness) highestID() (highest int32) {
	for _, id := range w.highestIDs {
		highest = max(highest, id)
	}
	return highest
}

// updates returns the records that bring the witness up to a state.
func (w *witness) updates(s *state.State) (records []*kgo.Record) {
	for c, id := range s.HighestIDs {
		if id > w.highestIDs[c] {
			value := strconv.AppendInt([]byte(c), int64(id), 10)
			records = append(records, &kgo.Record{Topic: w.topic, Key: []byte("highest-id" + c), Value: value})
		}
	}
	return records
}

// lostIDs returns the highest id of each context in which a state is behind the witness.
func (w *witness) lostIDs(s *state.State) (lost []state.ID) {
	for _, c := range slices.Sorted(maps.Keys(w.highestIDs)) {
		if s.HighestID(c) < w.highestIDs[c] {
			lost = append(lost, state.ID{Context: c, Number: w.highestIDs[c]})
		}
	}
	return lost
}

// check rejects a state that lacks assigned ids. The state must be newer than the last refresh.
func (w *witness) check(schemasTopic string, s *state.State) error {
	lost := w.lostIDs(s)
	if len(lost) == 0 {
		return nil
	}
	id := lost[0]
	return lostErrorf("topic %s has lost records: its highest schema id%s is %d, but %d was assigned according to topic %s",
		schemasTopic, inContext(id.Context), s.HighestID(id.Context), id.Number, w.topic)
}

// inContext names a context in a message, unless it is the default one.
func inContext(c state.Context) string {
	if c == state.DefaultContext {
		return ""
	}
	return " in context " + c.Name()
}
