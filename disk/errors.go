package disk

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

// opError is a disk error: the operation, its subject, the env error class, and the system error.
type opError struct {
	op, path string
	class    error // nil if no env error applies
	cause    error
}

func (f *opError) Error() string { return f.op + " " + f.path + ": " + f.cause.Error() }

func (f *opError) Unwrap() []error {
	if f.class == nil {
		return []error{f.cause}
	}
	return []error{f.class, f.cause}
}

// wrapError adds the operation and the file name to err, and makes errors.Is match the
// corresponding env error.
func wrapError(op, name string, err error) error {
	if err == nil {
		return nil
	}
	var path *fs.PathError
	if errors.As(err, &path) {
		err = path.Err // avoid repeating the path
	}
	var link *os.LinkError
	if errors.As(err, &link) {
		err = link.Err
	}
	return &opError{op, name, classify(err), err}
}

func classify(err error) error {
	var number unix.Errno
	if !errors.As(err, &number) {
		return nil
	}
	switch number {
	case unix.ENOENT, unix.ENOTDIR:
		return env.ErrNotExist
	case unix.EEXIST, unix.ENOTEMPTY, unix.EISDIR:
		return env.ErrExist
	case unix.ENOSPC, unix.EDQUOT:
		if errors.As(err, new(syncError)) {
			return env.ErrIO // data may already be lost, and freeing space will not restore it
		}
		return env.ErrNoSpace
	case unix.EROFS:
		return env.ErrReadOnly
	case unix.EACCES, unix.EPERM:
		return env.ErrPermission
	case unix.EMFILE, unix.ENFILE:
		return env.ErrTooManyFiles
	case unix.EIO:
		return env.ErrIO
	}
	return nil
}

// syncError is the error of a call that should have made data durable. The kernel may have dropped
// that data.
type syncError struct{ cause error }

func (s syncError) Error() string { return s.cause.Error() }

func (s syncError) Unwrap() error { return s.cause }
