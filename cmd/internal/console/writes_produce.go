package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/placement"
	"barnabas/cmd/internal/text"
	"barnabas/core/protocol"
	"barnabas/net/registry/serde"
)

type produceRequest struct {
	Topic     string      `json:"topic"`
	Partition *int32      `json:"partition"` // nil to choose by the key
	Key       *string     `json:"key"`
	Value     *string     `json:"value"` // nil for a tombstone
	Headers   [][2]string `json:"headers"`

	// The schemas are as in "barnabas produce", or "" for the topic's subject if it exists.
	KeySchema    string `json:"key_schema"`
	ValueSchema  string `json:"value_schema"`
	ValueMessage string `json:"value_message"`
}

type produceView struct {
	Partition int32    `json:"partition"`
	Offset    int64    `json:"offset"`
	Notes     []string `json:"notes"` // how the key and the value were encoded
}

// bytesPerPlacedKey is the memory for each key of a compacted topic while a key is looked up.
const bytesPerPlacedKey = 64

func (c *console) produce(r *http.Request) (view, error) {
	var request produceRequest
	t, err := c.beginWrite(r, &request)
	if err != nil {
		return view{}, err
	}
	x, err := c.requireTopic(t, request.Topic)
	if err != nil {
		return view{}, err
	}
	if protocol.IsInternal(x.name) {
		return view{}, badRequestf("topic %s is internal: only brokers write to it", x.name)
	}
	isPlainByDefault := c.options.Registry == nil && request.ValueSchema == "" && request.Value != nil
	if isPlainByDefault && c.hasEncodedValues(t, x) {
		return view{}, badRequestf("the newest values of topic %s seem to have a schema, but the console has no schema registry; "+
			"start it with one, or choose to write plain text", x.name)
	}
	record, notes, err := c.newRecord(r.Context(), &request)
	if err != nil {
		return view{}, err
	}
	partition, err := c.choosePartition(t, x, record, request.Partition)
	if err != nil {
		return view{}, err
	}
	var options []kgo.Opt
	if partition != nil {
		record.Partition, options = *partition, []kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner())}
	}
	err = c.withWriter(t, func(ctx context.Context, writer *kgo.Client) error {
		err := writer.ProduceSync(ctx, record).FirstErr()
		// A user who may write to no topic is denied a producer ID, with the cluster's error code.
		if errors.Is(err, kerr.ClusterAuthorizationFailed) || errors.Is(err, kerr.TopicAuthorizationFailed) {
			return fmt.Errorf("the console's user lacks Write on topic %s (%s)", x.name, kerr.TopicAuthorizationFailed.Message)
		}
		return client.BrokerError(err, "")
	}, options...)
	if err != nil {
		return view{}, err
	}
	return view{data: produceView{record.Partition, record.Offset, cli.NonNil(notes)}}, nil
}

// maxSampledPartitions bounds the partitions that hasEncodedValues reads.
const maxSampledPartitions = 8

// hasEncodedValues reports whether a recent value of a topic starts with a schema ID. It returns false
// if the records cannot be read, since a producer needs no Read permission.
func (c *console) hasEncodedValues(t *topology, x *topic) bool {
	b, ids := c.newBrowser(t, nil), x.partitionIDs()
	if b.seek(ids[:min(len(ids), maxSampledPartitions)], nil) != nil {
		return false
	}
	page, _ := b.read()
	return slices.ContainsFunc(page, func(r recordView) bool { return r.Value != nil && r.Value.SchemaID > 0 })
}

// choosePartition returns nil if the producer may choose. A key of a compacted topic goes to the
// partition that holds it, as in "barnabas produce".
func (c *console) choosePartition(t *topology, x *topic, record *kgo.Record, chosen *int32) (*int32, error) {
	if chosen != nil && t.partition(partitionID{x.name, *chosen}) == nil {
		return nil, badRequestf("topic %s has no partition %d; its partitions are 0 to %d", x.name, *chosen, len(x.partitions)-1)
	}
	policy, err := c.describeConfigs(t.source, kmsg.ConfigResourceTypeTopic, x.name, "cleanup.policy")
	if err != nil && !errors.Is(err, kerr.TopicAuthorizationFailed) { // a producer needs no DescribeConfigs
		return nil, fmt.Errorf("nothing was sent: %w", err)
	}
	isCompacted := len(policy) == 1 && strings.Contains(client.StringOrEmpty(policy[0].Value), "compact")
	if isCompacted && record.Key == nil {
		return nil, badRequestf("topic %s is compacted, so a record needs a key", x.name)
	}
	if !isCompacted || chosen != nil || len(x.partitions) == 1 {
		return chosen, nil
	}
	c.browsing.Lock()
	defer c.browsing.Unlock()
	keys := placement.New("")
	keys.Max = c.limits.decodeBytes / bytesPerPlacedKey
	var partitions []int32
	for i := range x.partitions {
		partitions = append(partitions, int32(i))
	}
	var failure error // withWriter would report a timeout as a write that may take effect
	err = c.withWriter(t, func(ctx context.Context, reader *kgo.Client) error {
		failure = keys.Load(&client.Session{Client: reader, Admin: client.NewAdmin(reader), Ctx: ctx}, x.name, partitions)
		return nil
	})
	if err = cmp.Or(err, failure); err != nil {
		return nil, fmt.Errorf("choose a partition, because the key's partition in compacted topic %s is unknown: %w", x.name, err)
	}
	if first, second, found := keys.Conflict(record.Key); found {
		return nil, badRequestf("choose a partition, because the key has values in partitions %d and %d", first, second)
	}
	return new(int32(keys.Partition(record.Key, len(partitions)))), nil
}

// newRecord returns the request's record, encoded with its schemas, and notes on that encoding.
func (c *console) newRecord(ctx context.Context, request *produceRequest) (_ *kgo.Record, notes []string, _ error) {
	record := &kgo.Record{Topic: request.Topic, Key: nullableBytes(request.Key), Value: nullableBytes(request.Value)}
	for _, h := range request.Headers {
		record.Headers = append(record.Headers, kgo.RecordHeader{Key: h[0], Value: []byte(h[1])})
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for _, f := range []struct {
		name, header, schema, message string
		data                          *[]byte
	}{
		{"key", serde.KeyHeader, request.KeySchema, "", &record.Key},
		{"value", serde.ValueHeader, request.ValueSchema, request.ValueMessage, &record.Value},
	} {
		if *f.data == nil {
			continue
		}
		subject := request.Topic + "-" + f.name
		encoder, err := c.findEncoder(ctx, f.schema, subject, f.message)
		if err != nil {
			return nil, nil, fmt.Errorf("nothing was sent: %s schema: %w", f.name, err)
		}
		if encoder == nil {
			continue
		}
		if err := text.EncodeField(encoder, record, f.data, f.header); err != nil {
			return nil, nil, badRequestf("the %s %v; enter JSON for that schema, or none as the %[1]s schema", f.name, err)
		}
		notes = append(notes, fmt.Sprintf("the %s is encoded with schema %d", f.name, schemaID(*f.data)))
		for _, warning := range []string{encoder.Warning(), c.options.Registry.ContextWarning(ctx, encoder, subject)} {
			if warning != "" {
				notes = append(notes, warning)
			}
		}
	}
	return record, notes, nil
}

// subjectNotFound is the registry's error code for a subject that does not exist.
const subjectNotFound = 40401

// findEncoder returns nil if a field is written as it was typed.
func (c *console) findEncoder(ctx context.Context, schema, topicSubject, message string) (*serde.Encoder, error) {
	registry := c.options.Registry
	if schema == "" && message == "" {
		if registry == nil {
			return nil, nil
		}
		// Any other failure must not turn into plain text in a topic that has a schema.
		_, err := registry.Registry().SchemaByVersion(ctx, topicSubject, -1)
		if response, isResponse := errors.AsType[*sr.ResponseError](err); isResponse && response.ErrorCode == subjectNotFound {
			return nil, nil
		} else if err != nil {
			return nil, fmt.Errorf("cannot tell whether subject %s exists: %.300s; enter none to write plain text",
				topicSubject, client.DescribeNetError(err))
		}
	}
	selector, err := text.ParseSchema(cmp.Or(schema, "topic"), topicSubject)
	switch {
	case err != nil:
		return nil, badRequestf("%q: %v", schema, err)
	case selector == nil:
		return nil, nil
	case registry == nil:
		return nil, badRequestf("the console has no schema registry")
	}
	selector.Message = message
	return registry.Encoder(ctx, *selector)
}

func nullableBytes(text *string) []byte {
	if text == nil {
		return nil
	}
	return append([]byte{}, *text...)
}
