package restore

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/record"
	"barnabas/core/restore"
	"barnabas/net/registry"
)

// The schemas topic is compacted, so the store does not have it. An empty registry would give the ids
// in the restored records to other schemas, with which consumers would then decode those records.

// maxSchemaID keeps binary data that only looks like an id from reserving all ids. A registry counts
// upward, and so does not reach a real id above it.
const maxSchemaID = 1 << 30

// schemaIDs finds the highest id in keys and values that have Confluent's wire format.
type schemaIDs struct {
	decompressor kgo.Decompressor
	found        schemasView
}

// schemasView describes the schemas topic that a restore creates.
type schemasView struct {
	HighestID    uint32 `json:"highest_id"`
	IsIncomplete bool   `json:"incomplete"` // some records were not read, and may have higher ids
}

func newSchemaIDs(skipsRecords bool) *schemaIDs {
	return &schemaIDs{kgo.DefaultDecompressor(), schemasView{IsIncomplete: skipsRecords}}
}

func (s *schemaIDs) scan(batches []byte) {
	for len(batches) > 0 {
		h, err := record.ParseHeader(batches)
		if err != nil || h.Length > len(batches) {
			s.found.IsIncomplete = true
			return
		}
		if !h.Attributes.IsControl() && s.scanRecords(h, batches[record.HeaderBytes:h.Length]) != nil {
			s.found.IsIncomplete = true
		}
		batches = batches[h.Length:]
	}
}

func (s *schemaIDs) scanRecords(h record.Header, compressed []byte) error {
	records, err := s.decompressor.Decompress(compressed, kgo.CompressionCodecType(h.Attributes.Codec()))
	if err != nil {
		return err
	}
	return record.Walk(records, h.Count, func(r *record.Record) error {
		s.found.HighestID = max(s.found.HighestID, schemaID(r.Key), schemaID(r.Value))
		return nil
	})
}

// schemaID returns the id with which a key or a value begins, or 0.
func schemaID(data []byte) uint32 {
	if len(data) < 5 || data[0] != 0 || binary.BigEndian.Uint32(data[1:]) > maxSchemaID {
		return 0
	}
	return binary.BigEndian.Uint32(data[1:])
}

// allContexts is the registry's context whose mode and reserved ids apply to all others.
const allContexts = ":.__GLOBAL:"

// protect adds a schemas topic to the plan, which puts any registry into IMPORT mode and reserves the
// ids. It returns nil if no record needs that.
func (s *schemaIDs) protect(plan *restore.Plan) *schemasView {
	isRestored := slices.ContainsFunc(plan.Topics, func(t *restore.Topic) bool { return t.Name == registry.DefaultTopic })
	if isRestored || s.found == (schemasView{}) {
		return nil
	}
	s.found.IsIncomplete = s.found.IsIncomplete || len(plan.Problems) > 0 // a corrupt object may be replaced later
	batch := record.NewBuilder(nil, 0, 0)
	add := func(keyType, subject, value string) {
		key := fmt.Appendf(nil, `{"keytype":%q,"subject":%s,"magic":0}`, keyType, subject)
		batch.Append(time.Now().UnixMilli(), key, []byte(value))
	}
	add("MODE", "null", `{"mode":"IMPORT"}`)
	if s.found.IsIncomplete {
		add("MODE", `"`+allContexts+`"`, `{"mode":"IMPORT"}`)
	}
	if id := s.found.HighestID; id > 0 { // a record does not name the context of its id
		add("NOOP", fmt.Sprintf(`"%s__barnabas_retired_id_%d"`, allContexts, id), fmt.Sprintf(`{"id":%d}`, id))
	}
	topic := &restore.Topic{Name: registry.DefaultTopic, Partitions: []*restore.Partition{{Batches: [][]byte{batch.Finish(0)}}}}
	_, _ = rand.Read(topic.ID[:]) // it does not fail
	topic.ID[0] &= 0x7f           // Kafka's tools would take an id that begins with a dash for a flag
	topic.Configs.Set("cleanup.policy", "compact")
	topic.Configs.Set("unclean.leader.election.enable", "false")
	topic.Configs.Set("segment.bytes", "1048576")
	plan.Topics = append(plan.Topics, topic)
	return &s.found
}

func (v *schemasView) advice() string {
	finding, paths := fmt.Sprintf("Records appear to have schema ids up to %d, which are reserved.", v.HighestID), "/mode"
	if v.IsIncomplete {
		finding = "Not all records were read, so they may have schema ids that are not reserved."
		paths += " and /mode/" + allContexts
	}
	return fmt.Sprintf(`
%s
The store has no schemas, so a schema registry on the topic %s starts in IMPORT mode. Import the
schemas with their ids, and then PUT {"mode":"READWRITE"} to %s.
`, finding, registry.DefaultTopic, paths)
}
