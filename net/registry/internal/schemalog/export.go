package schemalog

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/registry/internal/state"
)

// Export writes the committed state of a topic to a new topic, without transactions, and returns the
// number of records. It exports what is left of a truncated or deleted topic, and reserves the ids
// that were lost.
func Export(ctx context.Context, o Options, destination string) (int, error) {
	client, err := kgo.NewClient(append(slices.Clone(o.Client),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(maxBatchBytes))...)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	s, err := salvage(ctx, client, o)
	if err != nil {
		return 0, err
	}
	replicas, err := missingTopic(ctx, client, destination)
	if err != nil {
		return 0, err
	}
	if replicas == 0 {
		return 0, fmt.Errorf("topic %s already exists", destination)
	}
	if err := createTopic(ctx, client, destination, replicas); err != nil {
		return 0, err
	}
	var records []*kgo.Record
	for _, r := range append(s.Records(), state.Record{Key: []byte(state.NoopKey)}) {
		records = append(records, &kgo.Record{Topic: destination, Key: r.Key, Value: r.Value})
	}
	if _, err := produce(ctx, client, records...); err != nil {
		return 0, fmt.Errorf("%w; topic %s is incomplete, so delete it", err, destination)
	}
	return len(records), nil
}

// salvage reads the state from whichever of the topic and its witness exist.
func salvage(ctx context.Context, client *kgo.Client, o Options) (*state.State, error) {
	w, s := newWitness(client, o.Topic), state.New(o.Budget)
	witnessReplicas, err := missingTopic(ctx, client, w.topic)
	if err == nil && witnessReplicas == 0 {
		err = w.refresh(ctx)
	}
	if err != nil {
		return nil, err
	}
	switch replicas, err := missingTopic(ctx, client, o.Topic); {
	case err != nil:
		return nil, err
	case replicas != 0 && w.highestID() == 0:
		return nil, fmt.Errorf("topic %s does not exist", o.Topic)
	case replicas == 0:
		if m, _, _ := describeTopic(ctx, client, o.Topic); m.partitions > 1 { // the read reports an error
			o.Warn(fmt.Sprintf("topic %s has %d partitions; only partition 0 is exported", o.Topic, m.partitions))
		}
		c := cursor{client: client, topic: o.Topic, skipsDeletion: true}
		err := c.read(ctx, toHighWatermark, func(r *kgo.Record) {
			if r.Attrs.IsControl() {
				return
			}
			if err := s.Apply(state.Record{Key: r.Key, Value: r.Value}, r.Offset); err != nil {
				o.Warn(fmt.Sprintf("topic %s, offset %d: %v", o.Topic, r.Offset, err))
			}
		})
		if err != nil {
			return nil, err
		}
	}
	for _, id := range w.lostIDs(s) {
		o.Warn(fmt.Sprintf("topic %s has lost records; the export reserves the schema ids up to %d%s",
			o.Topic, id.Number, inContext(id.Context)))
		s.Reserve(id)
	}
	return s, nil
}
