package event

// Handler is a Logger that passes every entry to a function.
type Handler func(Entry)

// Enabled implements Logger.
func (Handler) Enabled(*Event) bool { return true }

// Log implements Logger.
func (h Handler) Log(entry Entry) { h(entry) }

// Func is a Logger that passes the text of each event at Info and above to a function.
type Func func(line string)

// Enabled implements Logger.
func (Func) Enabled(e *Event) bool { return e.Level >= Info }

// Log implements Logger.
func (f Func) Log(entry Entry) { f(entry.Text) }

// Texts returns the texts of the lines that log writes.
func Texts(log func(Logger)) (lines []string) {
	log(Func(func(line string) { lines = append(lines, line) }))
	return lines
}

// Batch is a Logger for the changes of one request. It passes on the first lines and counts the
// rest, which bounds the log's growth.
type Batch struct {
	to    Logger
	count int
}

// maxBatchLines is the number of lines that a Batch passes on.
const maxBatchLines = 20

// NewBatch returns an empty batch. The caller must call End.
func NewBatch(to Logger) *Batch { return &Batch{to: to} }

// Enabled implements Logger.
func (b *Batch) Enabled(e *Event) bool { return e.Enabled(b.to) }

// Log implements Logger.
func (b *Batch) Log(entry Entry) {
	if b.count++; b.count <= maxBatchLines {
		b.to.Log(entry)
	}
}

// End logs how many lines were omitted.
func (b *Batch) End() {
	if b.count > maxBatchLines {
		ControllerChangesOmitted.Logf(b.to, "… and %d more changes in the same batch", b.count-maxBatchLines)
	}
}
