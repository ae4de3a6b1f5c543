//go:build !linux

package disk

// Only Linux has mapped views, so no pages are lent.
type (
	lending struct{}
	loan    struct{}
)

// Lend reports false. On Linux, it lets the caller send a mapped View with sendfile.
func (d *Disk) Lend([]byte, func(descriptor int, offset int64, size int)) bool { return false }

func (*lending) truncate(int64) {}

func (*file) initLending(int64) {}

func (*file) writeOverLent([][]byte, int64) (bool, error) { return false, nil }

func (*file) reclaimForTruncation(int64) error { return nil }
