package protocol

import "strconv"

// Error is a Kafka error code. [ErrNone] means success; see [Error.Err].
type Error int16

type errorRow struct {
	name      string
	message   string
	retriable bool
}

func (e Error) row() (errorRow, bool) {
	i := int(e) + 1
	if i < 0 || i >= len(errorTable) {
		return errorRow{}, false
	}
	return errorTable[i], true
}

// Known reports whether Kafka 4.4 defines the code.
func (e Error) Known() bool {
	_, ok := e.row()
	return ok
}

// Name returns Kafka's name for the code, such as NOT_CONTROLLER.
func (e Error) Name() string {
	if row, ok := e.row(); ok {
		return row.name
	}
	return "error " + strconv.Itoa(int(e))
}

// Message returns a description of the code, which can serve as a response's error message.
func (e Error) Message() string {
	row, _ := e.row()
	return row.message
}

// Retriable reports whether Kafka's clients retry automatically.
func (e Error) Retriable() bool {
	row, _ := e.row()
	return row.retriable
}

// Err returns e as an error, or nil for ErrNone.
func (e Error) Err() error {
	if e == ErrNone {
		return nil
	}
	return e
}

// Error returns the code's name and description.
func (e Error) Error() string {
	if m := e.Message(); m != "" {
		return e.Name() + ": " + m
	}
	return e.Name()
}
