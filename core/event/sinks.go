package event

// Handler is a Logger that passes every entry to a function.
type Handler func(Entry)

// Enabled implements Logger.
func (Handler) Enabled(*Event) bool { return true }

// Log implements Logger.
func (h Handler) Log(entry Entry) { h(entry) }

// Say implements Sink.
func (h Handler) Say(line string) { BrokerMessage.Logf(h, "%s", line) }

// Func is a Sink that passes the text of every line to a function.
type Func func(line string)

// Say implements Sink.
func (f Func) Say(line string) { f(line) }

// Either returns sink if it is set, and otherwise a Sink for say. It returns nil if neither is set.
// It serves options that have a field for each.
func Either(sink Sink, say func(line string)) Sink {
	if sink == nil && say != nil {
		return Func(say)
	}
	return sink
}

// Texts returns the texts of the lines that log writes.
func Texts(log func(Sink)) (lines []string) {
	log(Func(func(line string) { lines = append(lines, line) }))
	return lines
}

// Batch is a Logger for the changes of one request. It passes on the first lines and counts the
// rest, which bounds the log's growth.
type Batch struct {
	to    Sink
	count int
}

// maxBatchLines is the number of lines that a Batch passes on.
const maxBatchLines = 20

// NewBatch returns an empty batch. The caller must call End.
func NewBatch(to Sink) *Batch { return &Batch{to: to} }

// Enabled implements Logger.
func (b *Batch) Enabled(e *Event) bool { return e.Enabled(b.to) }

// Log implements Logger.
func (b *Batch) Log(entry Entry) {
	if b.count++; b.count <= maxBatchLines {
		entry.deliver(b.to)
	}
}

// Say implements Sink.
func (b *Batch) Say(line string) { BrokerMessage.Logf(b, "%s", line) }

// End logs how many lines were omitted.
func (b *Batch) End() {
	if b.count > maxBatchLines {
		ControllerChangesOmitted.Logf(b.to, "… and %d more changes in the same batch", b.count-maxBatchLines)
	}
}
