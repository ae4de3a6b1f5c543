package metadata

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/internal/history"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Tiered storage needs facts about the cluster's past that survive snapshots. They are stored as
// dynamic configs of a broker ID that no node has, which Kafka keeps and ignores (rule K2). Each
// value but that of lastWriterName is the metadata offset at which the fact was established.
const (
	historyBroker = history.Broker
	deletedPrefix = "tiered.deleted." // followed by a topic ID
	processPrefix = "tiered.process." // followed by a broker's incarnation ID
	horizonName   = "tiered.horizon"  // claims below this offset are not remembered

	lastWriterName = "tiered.writer"
)

// historyResource is ResourceOf(ResourceBroker, historyBroker), without an allocation.
const historyResource Resource = "4:" + historyBroker

// MaxHistory is how many facts of each kind the metadata keeps.
const MaxHistory = 10_000

// IsHistory reports whether the record holds such a fact instead of a config.
func IsHistory(m *protocol.ConfigRecord) bool {
	return m.ResourceType == ResourceBroker && m.ResourceName == historyBroker
}

// IsDeleted reports whether the topic's deletion was recorded for tiered storage (rule R5).
func (i *Image) IsDeleted(topic protocol.UUID) bool {
	_, ok := i.BrokerSetting(historyBroker, deletedPrefix+topic.String())
	return ok
}

// DeletionRecords returns the records that make IsDeleted true for the topics.
func (i *Image) DeletionRecords(topics ...protocol.UUID) []protocol.Record {
	records, _ := i.forgetOldest(deletedPrefix, len(topics))
	for _, id := range topics {
		records = append(append(records, historyRecord(deletedPrefix+id.String(), i.End)), i.forgetGeneration(id)...)
	}
	return records
}

// HasRegistered reports whether a broker process's claim with this offset belongs to the cluster's
// history, or is too old to tell (rule R9). A registration is a claim with the broker epoch.
func (i *Image) HasRegistered(incarnation protocol.UUID, claim record.Offset) bool {
	last, ok := i.BrokerSetting(historyBroker, processPrefix+incarnation.String())
	horizon, _ := i.BrokerSetting(historyBroker, horizonName)
	return ok && claim <= parseOffset(last) || claim < parseOffset(horizon)
}

// ClaimRecords returns the records that make HasRegistered true for a later claim of a process, or
// none if it is recorded already.
func (i *Image) ClaimRecords(incarnation protocol.UUID, claim record.Offset) []protocol.Record {
	name := processPrefix + incarnation.String()
	switch last, ok := i.BrokerSetting(historyBroker, name); {
	case !ok:
		return i.RegistrationRecords(incarnation, claim)
	case claim > parseOffset(last):
		return []protocol.Record{historyRecord(name, claim)}
	}
	return nil
}

// LastWriter returns the name of a recent writer object in the cluster's object store, or "" if no
// store was chosen yet (rule R10).
func (i *Image) LastWriter() string {
	name, _ := i.BrokerSetting(historyBroker, lastWriterName)
	return name
}

// LastWriterRecord returns the record that sets LastWriter.
func LastWriterRecord(name string) protocol.Record {
	return factRecord(lastWriterName, protocol.String(name))
}

// RegistrationRecords returns the records that make HasRegistered true for a process.
func (i *Image) RegistrationRecords(incarnation protocol.UUID, epoch record.Offset) []protocol.Record {
	records, newest := i.forgetOldest(processPrefix, 1)
	if len(records) > 0 {
		horizon, _ := i.BrokerSetting(historyBroker, horizonName)
		records = append(records, historyRecord(horizonName, max(newest+1, parseOffset(horizon))))
	}
	return append(records, historyRecord(processPrefix+incarnation.String(), epoch))
}

// TakeoverRecord returns the record with which a new metadata log adopts all broker processes whose
// epochs are below the offset.
func TakeoverRecord(below record.Offset) protocol.Record { return historyRecord(horizonName, below) }

// forgetOldest returns the records that make room for n more facts with the prefix, and the offset
// of the newest fact that they remove.
func (i *Image) forgetOldest(prefix string, n int) (records []protocol.Record, newest record.Offset) {
	c := i.Configs.At(ResourceOf(ResourceBroker, historyBroker))
	if c == nil {
		return nil, 0
	}
	type fact struct {
		name   string
		offset record.Offset
	}
	var facts []fact
	for name, value := range c.Values.All {
		if strings.HasPrefix(name, prefix) {
			facts = append(facts, fact{name, parseOffset(value)})
		}
	}
	slices.SortStableFunc(facts, func(a, b fact) int { return cmp.Compare(a.offset, b.offset) })
	for _, f := range facts[:min(len(facts), max(len(facts)+n-MaxHistory, 0))] {
		records, newest = append(records, factRecord(f.name, protocol.NullString{})), f.offset
	}
	return records, newest
}

func historyRecord(name string, offset record.Offset) protocol.Record {
	return factRecord(name, protocol.String(strconv.FormatInt(int64(offset), 10)))
}

func factRecord(name string, value protocol.NullString) protocol.Record {
	return protocol.Record{Message: &protocol.ConfigRecord{
		ResourceType: ResourceBroker, ResourceName: historyBroker, Name: name, Value: value,
	}}
}

// parseOffset returns 0 for a value that is not a number.
func parseOffset(value string) record.Offset {
	n, _ := strconv.ParseInt(value, 10, 64)
	return record.Offset(n)
}
