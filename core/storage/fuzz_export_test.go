package storage

import (
	"slices"
	"strings"

	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// export stops the process, and checks that Kafka's files alone describe the logs (rule K1).
func (f *fuzzer) export(t *task.Task, _ *fuzzedLog) {
	f.stop(t, nil)
	f.process.exit = func() {
		f.kill(simdisk.PowerLoss)
		identity, _ := f.readFile("meta.properties")
		isExported := strings.HasPrefix(identity, "version=1\n")
		isBlocked := slices.ContainsFunc(f.logs, func(l *fuzzedLog) bool { return l.HasRemote() || len(l.corrupt) > 0 })
		if isExported {
			mustHold(!isBlocked || f.damaged, "a directory with remote records was exported")
		} else {
			mustHold(isBlocked || f.damaged || f.process.errors > 0, "the directory was not exported: %q", f.process.lines)
		}
		if isExported && !f.damaged {
			f.checkImport()
		}
	}
}

// reimport exports the directory, and continues with what the next process imports: the journal is
// removed, or Apache Kafka has used the directory meanwhile.
func (f *fuzzer) reimport(t *task.Task, l *fuzzedLog) {
	f.faults.left = 0
	f.export(t, l)
	export := f.process.exit
	f.process.exit = func() {
		export()
		if identity, _ := f.readFile("meta.properties"); f.damaged || !strings.HasPrefix(identity, "version=1\n") {
			return
		}
		// Kafka's files do not record an unfinished compaction, so an unclean election would later truncate
		// below what that has relied on. CLAIMS states this limit.
		if slices.ContainsFunc(f.logs, func(l *fuzzedLog) bool { return l.compaction.offsetMapEnd > max(l.compaction.cleanEnd, l.Start()) }) {
			return
		}
		f.isImporting = true
		if f.random.IntN(2) == 0 {
			f.machine.Fill(f.kernel.Now(), 0) // Kafka needs space to shut down cleanly
			f.markLeftByKafka(true)
			return
		}
		f.options.QuorumStateCodec.FromFile = func(QuorumState) []byte { return nil }
		f.options.ValidateImport = func(*task.Task, *Directory) error { return nil }
		for _, path := range f.machine.Files() {
			if strings.HasPrefix(path, "data/journal-") {
				f.machine.Remove(path)
			}
		}
	}
}

// adoptImported continues the model with the imported logs, which have new numbers.
func (f *fuzzer) adoptImported(d *Directory) {
	f.directory, f.node, f.isImporting = d, nodeModel{string(d.QuorumState()), d.BrokerEpoch()}, false
	for _, l := range f.logs {
		l.Log = d.Find(l.TopicID, l.Partition)
		mustHold(l.Log != nil, "a log was not imported")
		if l.alwaysSync {
			l.AdvanceStart(l.model.start) // in Kafka, a metadata snapshot says where this log starts
		}
		l.model.hasInexactProducers = true // Kafka's snapshots have only the last batch of a producer
		l.model.replicate(l.model.end)     // an import keeps no tail, so it takes all records for committed
		l.configure()
		if l.segments.mayHaveGaps() {
			f.reached["unread imported segment"]++
		}
	}
	f.epoch++
	f.history = crashHistory{}
	f.recordState()
}

// checkImport opens a copy of the stopped directory as if Kafka had used it last.
func (f *fuzzer) checkImport() {
	r := f.cloneMachine()
	defer r.kernel.End()
	r.machine.Rewrite("data/"+segment.CleanShutdownFile, func([]byte) []byte { return []byte(`{"version":0,"brokerEpoch":1}`) })
	r.options.QuorumStateCodec.FromFile = func(QuorumState) []byte { return nil }
	r.options.ValidateImport = func(*task.Task, *Directory) error { return nil }
	d := r.mustOpen()
	mustHold(d.Logs().Len() == len(f.logs), "exported logs: got %d, want %d", d.Logs().Len(), len(f.logs))
	r.runTask(func(t *task.Task) {
		for _, want := range f.logs {
			l := d.Find(want.TopicID, want.Partition)
			f.logf("import of %s", want.Name)
			mustHold(l != nil && l.Bytes() == want.Bytes(), "%s: the exported files do not have %d bytes", want.Name, want.Bytes())
			if l.alwaysSync {
				l.AdvanceStart(want.Start()) // in Kafka, a metadata snapshot says where this log starts
			}
			want.model.checkState(l, l.End())
			err := want.model.checkContents(t, l)
			mustHold(err == nil && len(l.corrupt) == 0, "%s: exported files: %v, corrupt ranges %v", l.Name, err, l.corrupt)
		}
	})
	f.reached["import"]++
}
