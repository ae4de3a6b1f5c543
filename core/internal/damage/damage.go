// Package damage classifies why a data directory does not start, so that the advice to the operator
// depends on an error's type and never on its text. Some of the procedures lose records.
package damage

import "errors"

// RestoreAdvice is the way out that works for any damage.
const RestoreAdvice = "restore the directory from a backup, or give this broker an empty directory and let it replicate from other brokers"

// ErrRestore is RestoreAdvice as an error. A message that gives the advice wraps it.
var ErrRestore = errors.New(RestoreAdvice)

// Kind says which part of a directory is at fault.
type Kind uint8

// The kinds of damage.
const (
	Unspecified     Kind = iota // the journal, or a file that must agree with it
	ExportedJournal             // the journal, after a clean stop has written all records to the partition logs
	Identity                    // meta.properties
	KafkaFiles                  // the files of a directory that only Apache Kafka has used
	Rebuild                     // whatever has made a rebuild of the journal fail
	Metadata                    // the metadata log; the error names its own way out
)

// Mark gives err a kind, without changing its text. It returns nil if err is nil.
func Mark(kind Kind, err error) error {
	if err == nil {
		return nil
	}
	return &marked{err, kind}
}

// KindOf returns the kind that was last given to err.
func KindOf(err error) Kind {
	if m := (*marked)(nil); errors.As(err, &m) {
		return m.kind
	}
	return Unspecified
}

type marked struct {
	error
	kind Kind
}

func (m *marked) Unwrap() error { return m.error }
