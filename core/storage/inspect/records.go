package inspect

import (
	"fmt"
	"strings"

	"barnabas/core/storage"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// records reports the records of an uncompressed batch, decoded if their schema is known. Metadata
// records are always decoded, because one that fails to decode is corrupt.
func (in *inspector) records(h *record.Header, p []byte) error {
	control, metadata := h.Attributes.IsControl(), in.file.Dir == storage.MetadataDir
	if !in.options.Records && !metadata {
		return nil
	}
	return record.Walk(p, h.Count, func(r *record.Record) error {
		fields := []storage.Field{
			field("offset", h.BaseOffset+record.Offset(r.OffsetDelta)), field("timestamp", h.BaseTimestamp+r.TimestampDelta),
		}
		var more []storage.Field
		var err error
		switch {
		case control:
			more, err = controlFields(r)
		case metadata:
			more, err = metadataFields(r)
		default:
			more = dataFields(r)
		}
		if err != nil {
			return in.reportNested("record", err.Error(), fields...)
		}
		if !in.options.Records {
			return nil
		}
		return in.reportNested("record", "", append(fields, more...)...)
	})
}

// controlNames names the control record types that are not Raft messages.
var controlNames = [...]string{0: "abort", 1: "commit"}

func controlFields(r *record.Record) ([]storage.Field, error) {
	number, err := protocol.ControlType(r.Key)
	if err != nil {
		return nil, err
	}
	if 0 <= number && int(number) < len(controlNames) {
		return []storage.Field{field("control", controlNames[number])}, nil
	}
	m, err := protocol.DecodeControl(number, r.Value, 0)
	if err != nil {
		return nil, err
	}
	return []storage.Field{field("control", messageName(m)), field("value", m)}, nil
}

func metadataFields(r *record.Record) ([]storage.Field, error) {
	decoded, err := protocol.DecodeRecord(r.Value)
	if err != nil {
		return nil, err
	}
	fields := []storage.Field{field("metadata", messageName(decoded.Message)), field("version", decoded.Version)}
	value, hidden := redactSecrets(decoded.Message)
	if fields = append(fields, field("value", value)); hidden != "" {
		fields = append(fields, field("hidden", hidden))
	}
	return fields, nil
}

// redactSecrets returns a metadata record without its secrets, and the names of the fields that it
// cleared. A stored SCRAM credential is nearly as sensitive as the password.
func redactSecrets(m protocol.Message) (shown protocol.Message, hidden string) {
	switch m := m.(type) {
	case *protocol.ConfigRecord:
		if m.Value.Valid && config.TypeOf(m.ResourceType, m.Name).IsSecret() {
			shown := *m
			shown.Value = protocol.NullString{}
			return &shown, "Value"
		}
	case *protocol.UserScramCredentialRecord:
		return &protocol.UserScramCredentialRecord{Name: m.Name, Mechanism: m.Mechanism, Iterations: m.Iterations},
			"Salt, StoredKey, ServerKey"
	}
	return m, ""
}

// messageName returns the Go type name of the message, which is also Kafka's name for it.
func messageName(m protocol.Message) string {
	name := fmt.Sprintf("%T", m)
	return name[strings.LastIndexByte(name, '.')+1:]
}

// dataFields returns the raw key, value and headers, with nil for null. The caller formats them.
func dataFields(r *record.Record) []storage.Field {
	fields := []storage.Field{field("key", r.Key), field("value", r.Value)}
	for _, h := range r.Headers {
		fields = append(fields, field("header "+h.Key, h.Value))
	}
	return fields
}
