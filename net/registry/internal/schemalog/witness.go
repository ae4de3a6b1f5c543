package schemalog

import (
	"context"
	"strconv"

	"github.com/twmb/franz-go/pkg/kgo"
)

// WitnessSuffix is appended to the name of the schemas topic to name its witness.
const WitnessSuffix = "_highest_id"

// witness reads the topic that remembers the highest id, in case the schemas topic loses it.
type witness struct {
	cursor
	highestID int32
}

func newWitness(client *kgo.Client, schemasTopic string) *witness {
	return &witness{cursor: cursor{client: client, topic: schemasTopic + WitnessSuffix, skipsDeletion: true}}
}

func (w *witness) refresh(ctx context.Context) error {
	return w.read(ctx, toHighWatermark, func(r *kgo.Record) {
		if id, err := strconv.ParseInt(string(r.Value), 10, 32); err == nil && !r.Attrs.IsControl() {
			w.highestID = max(w.highestID, int32(id))
		}
	})
}

func (w *witness) record(highestID int32) *kgo.Record {
	return &kgo.Record{Topic: w.topic, Key: []byte("highest-id"), Value: strconv.AppendInt(nil, int64(highestID), 10)}
}

// check rejects a state that lacks assigned ids. The state must be newer than the last refresh.
func (w *witness) check(schemasTopic string, highestID int32) error {
	if highestID < w.highestID {
		return lostErrorf("topic %s has lost records: its highest schema id is %d, but %d was assigned according to topic %s",
			schemasTopic, highestID, w.highestID, w.topic)
	}
	return nil
}
