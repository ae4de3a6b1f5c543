package diskmodel

import (
	"bytes"
	"maps"
	"slices"
)

// Kafka opens a directory whose identityFile has kafkaVersion, and ignores its journal (rule K1).
const (
	identityFile = "meta.properties"
	kafkaVersion = "\nversion=1\n"
)

func isOpenToKafka(identity []byte) bool {
	return bytes.Contains(identity, []byte(kafkaVersion)) || bytes.HasPrefix(identity, []byte(kafkaVersion[1:]))
}

// checkOwnership checks, before the first change of a log, that Kafka would reject the directory.
func (m *Monitor) checkOwnership() {
	if m.hasChangedLog || m.isDamaged {
		return
	}
	m.hasChangedLog = true
	if file := m.open(identityFile, durable); file != nil && isOpenToKafka(m.read(file, 0, file.Size())) {
		m.reportf(NotDurable, "a log changes, but after a power loss %s might still have version=1", identityFile)
	}
}

// checkHandover checks that an identityFile which Kafka accepts is written only after the closing
// commit, when all records are durable under Kafka's file names.
func (m *Monitor) checkHandover(identity []byte) {
	if !isOpenToKafka(identity) {
		return
	}
	if last := m.journal.last; !last.IsClosing || m.journal.durableSequence < last.Sequence {
		m.reportf(NotDurable, "%s gets version=1 before the journal's closing commit is durable", identityFile)
	}
	for _, number := range slices.Sorted(maps.Keys(m.durable.logs)) {
		l := m.durable.logs[number]
		if l.Start < l.LocalStart {
			m.reportf(NotDurable, "%s gets version=1, but offset %d of %s is only in the object store", identityFile, l.Start, l.Name)
		}
		for _, s := range l.segments {
			s.HasGenerationName = false
			if file := m.open(l.Name+"/"+s.FileName(), durable); s.Size > 0 && !m.isDamaged && (file == nil || file.Size() != s.Size || s.trusted < s.Size) {
				m.reportf(NotDurable, "%s gets version=1, but %s/%s is not durable with exactly %d bytes", identityFile, l.Name, s.FileName(), s.Size)
				return
			}
		}
	}
}
