package traffic

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/sim/page"
)

// Limits of a message's text. The subject also covers what the text omits.
const (
	maxElements    = 20
	maxStringBytes = 200
)

// formatter writes the fields of any message under their protocol names, and collects its subject.
type formatter struct {
	decoder   *Decoder
	subject   *page.Subject
	text      []byte
	isProduce bool // the message's batches have no offsets yet
}

// Format returns the fields of m that differ from their defaults.
func (d *Decoder) Format(m protocol.Message) string { return d.format(m, new(page.Subject)) }

// format returns the fields of m that differ from their defaults, and adds the names in m to the
// subject.
func (d *Decoder) format(m protocol.Message, subject *page.Subject) string {
	f := formatter{decoder: d, subject: subject, isProduce: m.APIKey() == protocol.KeyProduce}
	f.writeFields(reflect.ValueOf(m).Elem(), "")
	if find, ok := m.(*protocol.FindCoordinatorRequest); ok {
		list := &subject.Groups
		if find.KeyType == 1 {
			list = &subject.TransactionalIDs
		}
		for _, key := range append(find.CoordinatorKeys, find.Key) {
			addName(list, key)
		}
	}
	return string(f.text)
}

// writeFields writes the fields of a struct. topic is the topic of the enclosing struct, or "".
func (f *formatter) writeFields(v reflect.Value, topic string) {
	if own := f.topicOf(v); own != "" {
		topic = own
		addName(&f.subject.Topics, topic)
	}
	defaults := reflect.New(v.Type())
	if d, ok := defaults.Interface().(interface{ Default() }); ok {
		d.Default()
	}
	start := len(f.text)
	for i := range v.NumField() {
		name, field := v.Type().Field(i).Name, v.Field(i)
		if !field.CanInterface() || isDefault(field, defaults.Elem().Field(i)) && !isShownIfZero(name, field) {
			continue
		}
		if len(f.text) > start {
			f.text = append(f.text, ' ')
		}
		f.text = append(append(f.text, name...), '=')
		f.writeValue(name, field, topic)
	}
}

func isDefault(v, defaultValue reflect.Value) bool {
	if v.Kind() == reflect.Slice {
		return v.Len() == 0
	}
	return reflect.DeepEqual(v.Interface(), defaultValue.Interface())
}

// isShownIfZero reports whether the field is a partition, offset or epoch of zero, which is a value
// like any other.
func isShownIfZero(name string, v reflect.Value) bool {
	return v.CanInt() && v.Int() == 0 && (isPartitionField(name) || name == "Acks" || name == "HighWatermark" ||
		strings.HasSuffix(name, "Offset") || strings.HasSuffix(name, "Epoch"))
}

func isPartitionField(name string) bool {
	return name == "Partition" || name == "PartitionIndex" || name == "PartitionId" || name == "Index"
}

// writeValue writes the value of the field with the given name, or one of its elements.
func (f *formatter) writeValue(name string, v reflect.Value, topic string) {
	switch value := v.Interface().(type) {
	case protocol.Error:
		f.text = append(f.text, value.Name()...)
		if value != protocol.ErrNone {
			addName(&f.subject.Errors, value.Name())
		}
	case protocol.NullString:
		if value.Valid {
			f.writeString(name, value.Value)
		} else {
			f.text = append(f.text, "null"...)
		}
	case string:
		f.writeString(name, value)
	case protocol.UUID:
		f.text = append(f.text, value.String()...)
		if name == "TopicId" && topic != "" {
			f.text = fmt.Appendf(f.text, "(%s)", Quote(topic))
		}
	case protocol.Records:
		f.writeRecords(value.Bytes)
	case []byte:
		f.text = fmt.Appendf(f.text, "(%d bytes)", len(value))
	case int32:
		f.text = strconv.AppendInt(f.text, int64(value), 10)
		if topic != "" && (isPartitionField(name) || name == "Partitions[]" || name == "PartitionIndexes[]") {
			addName(&f.subject.Partitions, topic+"-"+strconv.Itoa(int(value)))
		}
	default:
		f.writeComposite(name, v, topic)
	}
}

func (f *formatter) writeComposite(name string, v reflect.Value, topic string) {
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		f.text = append(f.text, '{')
		f.writeFields(v, topic)
		f.text = append(f.text, '}')
	case reflect.Slice:
		f.text = append(f.text, '[')
		shown := len(f.text)
		for i := range v.Len() {
			if i > 0 {
				f.text = append(f.text, ' ')
			}
			if f.writeValue(name+"[]", v.Index(i), topic); i < maxElements {
				shown = len(f.text)
			}
		}
		if f.text = f.text[:shown]; v.Len() > maxElements {
			f.text = fmt.Appendf(f.text, " and %d more", v.Len()-maxElements)
		}
		f.text = append(f.text, ']')
	default:
		f.text = fmt.Append(f.text, v.Interface())
	}
}

func (f *formatter) writeString(name, value string) {
	f.text = append(f.text, Quote(value)...)
	switch name {
	case "GroupId", "GroupIds[]", "Groups[]", "GroupsNames[]":
		addName(&f.subject.Groups, value)
	case "TransactionalId", "TransactionalIds[]", "V3AndBelowTransactionalId":
		addName(&f.subject.TransactionalIDs, value)
	case "TopicNames[]", "SubscribedTopicNames[]", "SourceTopics[]":
		addName(&f.subject.Topics, value)
	}
}

// writeRecords summarizes record batches: their offsets, and the producer of the first one.
func (f *formatter) writeRecords(batches []byte) {
	f.text = fmt.Appendf(f.text, "(%d bytes", len(batches))
	if first, err := record.ParseHeader(batches); err == nil {
		last, count := first, 0
		for h := first; err == nil; h, err = record.ParseHeader(batches) {
			last, count, batches = h, count+int(h.Count), batches[h.Length:]
		}
		f.text = fmt.Appendf(f.text, ", %d records", count)
		if !f.isProduce {
			f.text = fmt.Appendf(f.text, ", offsets %d to %d", first.BaseOffset, last.LastOffset())
		}
		if first.ProducerID != record.NoProducer {
			f.text = fmt.Appendf(f.text, ", producer %d epoch %d sequence %d", first.ProducerID, first.ProducerEpoch, first.BaseSequence)
		}
		if first.Attributes.IsControl() {
			f.text = append(f.text, ", control"...)
		}
	}
	f.text = append(f.text, ')')
}

// topicResource is the resource type of a topic, in config requests and in ACLs.
const topicResource = 2

// topicOf returns the topic that a struct names, or "". It remembers the names of topic IDs.
func (f *formatter) topicOf(v reflect.Value) (topic string) {
	t := v.Type()
	isTopicType := strings.Contains(t.Name(), "Topic") && !strings.Contains(t.Name(), "Config")
	var id protocol.UUID
	for i := range v.NumField() {
		switch name, field := t.Field(i).Name, v.Field(i); {
		case name == "Topic", name == "TopicName", name == "Name" && isTopicType:
			topic = fmt.Sprint(field.Interface())
		case name == "ResourceName":
			if kind := v.FieldByName("ResourceType"); kind.CanInt() && kind.Int() == topicResource {
				topic = field.String()
			}
		case name == "TopicId":
			id, _ = field.Interface().(protocol.UUID)
		}
	}
	if id.IsZero() {
		return topic
	}
	d := f.decoder
	if topic == "" {
		topic = d.topicNames[id]
	}
	if topic == "" && d.TopicName != nil {
		topic = d.TopicName(id)
	}
	d.topicNames[id] = topic
	return topic
}

func addName(list *[]string, name string) {
	if name != "" && !slices.Contains(*list, name) {
		*list = append(*list, name)
	}
}

// Quote returns a string from a message in printable form. Plain names stay unquoted.
func Quote(s string) string {
	if len(s) > maxStringBytes {
		return strconv.Quote(s[:maxStringBytes]) + "…"
	}
	if s == "" || strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"=[]{}`, r) }) {
		return strconv.Quote(s)
	}
	return s
}
