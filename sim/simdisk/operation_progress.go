package simdisk

// Progress is how far an operation is, for whoever watches the disk. It changes nothing.
type Progress struct {
	Stage  Stage
	Number uint64 // of the operation, among all of the machine
	Kind   Kind
	Path   string
	Offset int64
	Memory []byte // that is read or written. It is the process's: who is told keeps and changes none of it
	Err    error  // of one that is Done
}

// Stage is where an operation is.
type Stage uint8

// The stages.
const (
	Submitted   Stage = iota
	Done              // and the process is told
	Interrupted       // by the end of the process or of the power: it did all, a part, or nothing
)

func (m *Machine) reportProgress(o *operation, stage Stage) {
	if m.Told != nil {
		m.Told(Progress{stage, o.number, o.kind, o.name(), o.offset, o.buf, o.err})
	}
}
