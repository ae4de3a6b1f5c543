package disk

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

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

// errnoOf returns the POSIX error number that corresponds to err, or 0.
func errnoOf(err error) (number syscall.Errno) {
	errors.As(err, &number)
	return posixErrno(number)
}

func classify(err error) error {
	switch errnoOf(err) {
	case syscall.ENOENT, syscall.ENOTDIR:
		return env.ErrNotExist
	case syscall.EEXIST, syscall.ENOTEMPTY, syscall.EISDIR:
		return env.ErrExist
	case syscall.ENOSPC, syscall.EDQUOT:
		if errors.As(err, new(syncError)) {
			return env.ErrIO // data may already be lost, and freeing space will not restore it
		}
		return env.ErrNoSpace
	case syscall.EROFS:
		return env.ErrReadOnly
	case syscall.EACCES, syscall.EPERM:
		return env.ErrPermission
	case syscall.EMFILE, syscall.ENFILE:
		return env.ErrTooManyFiles
	case syscall.EIO:
		return env.ErrIO
	}
	return nil
}

// syncError is the error of a call that should have made data durable. The kernel may have dropped
// that data.
type syncError struct{ cause error }

func (s syncError) Error() string { return s.cause.Error() }

func (s syncError) Unwrap() error { return s.cause }
