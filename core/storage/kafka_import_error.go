package storage

import (
	"errors"
	"fmt"
)

// ImportError is the error of Open for a directory of Apache Kafka that was rejected before the
// first write. It matches errors.ErrUnsupported if the directory is intact.
type ImportError struct {
	Dir string
	Err error
}

func (e *ImportError) Error() string {
	return fmt.Sprintf("cannot import %s from Apache Kafka: %v. Nothing was changed", e.Dir, e.Err)
}

func (e *ImportError) Unwrap() error { return e.Err }

// Unsupportedf returns an error with the formatted message that matches errors.ErrUnsupported.
func Unsupportedf(format string, args ...any) error {
	return unsupportedError(fmt.Sprintf(format, args...))
}

type unsupportedError string

func (e unsupportedError) Error() string      { return string(e) }
func (unsupportedError) Is(target error) bool { return target == errors.ErrUnsupported }
