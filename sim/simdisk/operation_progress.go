package simdisk

// Progress reports the stage of an operation to an observer. Observing does not affect the run.
type Progress struct {
	Stage  Stage
	Number uint64 // the operation's sequence number within the machine
	Kind   Kind
	Path   string // for an open file, the path by which it was opened
	File   any    // comparable; identifies an open file, since a rename frees its path for another
	Offset int64
	Memory []byte // the process's buffer; observers must not retain or modify it
	Err    error  // set at stage Done
}

// Stage is a step in the life of an operation.
type Stage uint8

// The stages of an operation.
const (
	Submitted   Stage = iota
	Done              // completed; the process is notified
	Interrupted       // by a crash; it took effect fully, partly or not at all
)

func (m *Machine) reportProgress(o *operation, stage Stage) {
	if m.OnProgress != nil {
		m.OnProgress(Progress{stage, o.number, o.kind, o.name(), o.file, o.offset, o.buf, o.err})
	}
}
