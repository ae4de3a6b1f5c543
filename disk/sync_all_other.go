//go:build !linux

package disk

import "errors"

func canSyncFileSystem(string) bool { return false }

func syncFileSystem(int) error { return errors.ErrUnsupported }
