package disk

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

// sendfile lends pages of the page cache to a socket, which refers to them until the peer has the
// data. Nothing reports that moment, and it may come after this process has ended. A cached write
// or a truncation modifies pages in place, and would change such a response (rule A3).
//
// A direct write instead removes the pages from the cache, and the socket keeps the old ones. So
// the part of a segment file that may be lent is only ever changed after or by a direct write. The
// last block is never lent, so appends are not affected.

// lending is a file's record of which pages a socket may hold.
type lending struct {
	mutex sync.Mutex
	end   int64 // no page from here on is lent; a multiple of the block size

	isSupported    func() bool  // nil unless the file is a segment
	readAheadBytes func() int64 // of the file's device; set with isSupported
}

// loan is the permission to send a mapped region from its file.
type loan struct {
	file *file // nil if there is no permission
	end  int64 // position in the file up to which it applies

	// isCachedAhead is checked at a send, because the broker reads the next ranges after mapping this one.
	isCachedAhead atomic.Bool

	mutex     sync.RWMutex // held for reading during a send
	isRevoked bool
}

// revoke waits for the sends in progress, and prevents further ones.
func (l *loan) revoke() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.isRevoked = true
}

func blockStart(offset int64) int64 { return max(offset, 0) &^ (env.BlockBytes - 1) }

// initLending assumes that an earlier user of a segment file has lent all that it could.
func (f *file) initLending(size int64) {
	if f.disk.direct.isSupported && !f.disk.mappings.unsupported && strings.HasSuffix(f.path, ".log") {
		f.lending.end, f.lending.isSupported = blockStart(size-1), sync.OnceValue(f.directWritesReplacePages)
		f.lending.readAheadBytes = sync.OnceValue(func() int64 { return readAheadOf(f.inode.device) })
	}
}

// directWritesReplacePages excludes the file systems that serve direct writes from the page cache,
// such as Btrfs with compression and ext4 with data=journal.
func (f *file) directWritesReplacePages() bool {
	if name := f.disk.description.FileSystem; name != "ext4" && name != "xfs" || os.Getpagesize() != env.BlockBytes {
		return false
	}
	var status unix.Statx_t
	err := f.withAnyDescriptor(func(descriptor int) error {
		return unix.Statx(descriptor, "", unix.AT_EMPTY_PATH, unix.STATX_DIOALIGN, &status)
	})
	return err == nil && status.Dio_offset_align > 0 && status.Dio_offset_align <= env.BlockBytes
}

// offerLoan permits a region that is about to be mapped to be sent from the file.
func (f *file) offerLoan(r *region) {
	l := &f.lending
	if l.isSupported == nil || !l.isSupported() {
		return
	}
	r.loan.file = f
	r.loan.end = min(blockStart(r.offset+int64(r.size)+env.BlockBytes-1), blockStart(r.fileSize-1))
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.end = max(l.end, r.loan.end)
}

// includes reports whether a socket may hold the page at the offset.
func (l *lending) includes(offset int64) bool {
	l.mutex.Lock()
	end := l.end
	l.mutex.Unlock()
	return offset < end && l.isSupported()
}

// truncate records that the pages from size on have left the file.
func (l *lending) truncate(size int64) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.end = min(l.end, blockStart(size))
}

// Lend reports whether p is part of a mapped View that may be sent with sendfile. If so, it has
// called send with the place of p, or of a prefix of p, in its file. The descriptor is valid only
// during that call, which must not wait for a peer. Lend may be called from any goroutine.
func (d *Disk) Lend(p []byte, send func(descriptor int, offset int64, size int)) bool {
	r := d.mappings.findLendable(p)
	if r == nil {
		return false
	}
	r.loan.mutex.RLock()
	defer r.loan.mutex.RUnlock()
	f, offset := r.loan.file, blockStart(r.offset)+int64(address(p)-address(r.pages))
	if r.loan.isRevoked || offset >= r.loan.end {
		return false
	}
	isOpen := incrementUnlessZero(&f.refs)
	if !isOpen {
		return false
	}
	defer f.release()
	isSent := false
	_ = f.withDescriptor(cached, func(descriptor int) error { // without a descriptor, the caller copies
		isSent = r.loan.isCachedAhead.Load() || isCachedAhead(descriptor, r.fileRange, f.lending.readAheadBytes())
		if isSent {
			r.loan.isCachedAhead.Store(true)
			send(descriptor, offset, int(min(int64(len(p)), r.loan.end-offset)))
		}
		return nil
	})
	return isSent
}

func address(p []byte) uintptr { return uintptr(unsafe.Pointer(unsafe.SliceData(p))) }

// searchLendable finds the region that contains the start of p. Like addLendable and
// removeLendable, it requires the mutex.
func (m *mappings) searchLendable(p []byte) (int, bool) {
	return slices.BinarySearchFunc(m.lendable, address(p), func(r *region, at uintptr) int {
		if start := address(r.pages); at < start || at >= start+uintptr(len(r.pages)) {
			return cmp.Compare(start, at)
		}
		return 0
	})
}

func (m *mappings) addLendable(r *region) {
	if r.loan.file != nil {
		i, _ := m.searchLendable(r.pages)
		m.lendable = slices.Insert(m.lendable, i, r)
	}
}

func (m *mappings) removeLendable(r *region) {
	if i, ok := m.searchLendable(r.pages); ok {
		m.lendable = slices.Delete(m.lendable, i, i+1)
	}
}

func (m *mappings) findLendable(p []byte) *region {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if i, ok := m.searchLendable(p); ok {
		return m.lendable[i]
	}
	return nil
}

// writeOverLent precedes a cached write. If that would modify lent pages, it either performs the
// write directly, or reclaims the pages.
func (f *file) writeOverLent(parts [][]byte, offset int64) (isWritten bool, err error) {
	switch {
	case !f.lending.includes(offset):
		return false, nil
	case isBlockAligned(parts[0], offset):
		return true, f.replacePages(parts, offset)
	}
	end := offset + int64(len(parts[0])) // only aligned writes have several parts
	for at := blockStart(offset); at < end && f.lending.includes(at) && err == nil; at += env.BlockBytes {
		err = f.reclaim(at)
	}
	return false, err
}

// reclaimForTruncation precedes a truncation, which zeroes the rest of the folio that contains the
// new end. Later folios leave the cache unchanged, and none is larger than a huge page.
func (f *file) reclaimForTruncation(size int64) error {
	if size%hugePageBytes == 0 || !f.lending.includes(size) {
		return nil
	}
	return f.reclaim(blockStart(size))
}

// reclaim removes a block from the page cache, by writing the same bytes directly. Unlike that,
// fadvise skips the pages that a socket holds.
func (f *file) reclaim(offset int64) error {
	// The loans end first, or a send could bring the block back.
	if err := f.disk.mappings.detachFrom(f.inode, offset); err != nil {
		return err
	}
	block := f.disk.Buffer(env.BlockBytes)
	defer f.disk.FreeBuffer(block)
	n, err := f.read(block, offset, true)
	if errnoOf(err) == syscall.EIO { // the cache does not have the block
		return nil
	}
	if err != nil || n < len(block) {
		return err
	}
	return f.replacePages([][]byte{block}, offset)
}

// replacePages writes directly. The file supports that, so only a descriptor can be lacking.
func (f *file) replacePages(parts [][]byte, offset int64) error {
	if err := f.writeDirect(parts, offset, false); err != errNotDirect {
		return err
	}
	return syscall.EMFILE
}
