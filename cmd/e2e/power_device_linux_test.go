//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	pageBytes   = 4096
	sectorBytes = 512 // the unit of atomic writes
)

// devicePage is immutable once it is in a map, so clones of a device can share pages.
type devicePage [pageBytes]byte

// device is an emulated disk: durable pages below a volatile write cache that a power cut empties.
// The kernel sees an ordinary block device with a write cache, and issues the flushes.
type device struct {
	size int64

	writeLatency, flushLatency time.Duration

	mutex      sync.Mutex
	durable    map[int64]*devicePage
	live       map[int64]*devicePage // what reads see: durable, with the cache applied
	cache      []deviceWrite         // in arrival order
	flushes    int
	poweredOff bool // later flushes have no effect
}

type deviceWrite struct {
	offset int64
	bytes  []byte
}

// loadDevice returns a device with the contents of an image file.
func loadDevice(path string) (*device, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	d := &device{size: info.Size(), durable: make(map[int64]*devicePage)}
	for at := int64(0); ; at += pageBytes {
		if at, err = file.Seek(at, unix.SEEK_DATA); errors.Is(err, unix.ENXIO) {
			break // only a hole remains
		}
		at -= at % pageBytes
		p := new(devicePage)
		if _, err := file.ReadAt(p[:], at); err != nil {
			return nil, err
		}
		d.durable[at/pageBytes] = p
	}
	d.live = maps.Clone(d.durable)
	return d, nil
}

// clone returns a device with the same contents.
func (d *device) clone() *device {
	return &device{size: d.size, durable: maps.Clone(d.durable), live: maps.Clone(d.live)}
}

// save writes the durable contents to a sparse image file.
func (d *device) save(path string) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer file.Close()
	d.mutex.Lock()
	defer d.mutex.Unlock()
	for number, p := range d.durable {
		if _, err := file.WriteAt(p[:], number*pageBytes); err != nil {
			return err
		}
	}
	return file.Truncate(d.size)
}

func (d *device) read(p []byte, offset int64) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	for n := 0; len(p) > 0; p, offset = p[n:], offset+int64(n) {
		within := offset % pageBytes
		if from := d.live[offset/pageBytes]; from != nil {
			n = copy(p, from[within:])
		} else {
			n = min(len(p), int(pageBytes-within))
			clear(p[:n])
		}
	}
}

// write adds a write to the cache. The data is visible before the call returns.
func (d *device) write(p []byte, offset int64) {
	d.mutex.Lock()
	w := deviceWrite{offset, append([]byte(nil), p...)}
	w.apply(d.live)
	d.cache = append(d.cache, w)
	d.mutex.Unlock()
	time.Sleep(d.writeLatency)
}

// apply writes the data into the pages, copying each page that it changes.
func (w deviceWrite) apply(pages map[int64]*devicePage) {
	p, offset := w.bytes, w.offset
	for len(p) > 0 {
		changed := devicePage{}
		if old := pages[offset/pageBytes]; old != nil {
			changed = *old
		}
		n := copy(changed[offset%pageBytes:], p)
		pages[offset/pageBytes] = &changed
		p, offset = p[n:], offset+int64(n)
	}
}

// flush makes durable the writes that are in the cache when it begins.
func (d *device) flush() {
	d.mutex.Lock()
	count := len(d.cache)
	d.mutex.Unlock()
	time.Sleep(d.flushLatency)
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if d.poweredOff {
		return
	}
	d.flushes++
	// A concurrent flush may have removed some of the writes.
	count = min(count, len(d.cache))
	for _, w := range d.cache[:count] {
		w.apply(d.durable)
	}
	d.cache = append([]deviceWrite(nil), d.cache[count:]...)
}

// awaitWrites waits, up to the limit, until the cache holds count writes.
func (d *device) awaitWrites(count int, limit time.Duration) {
	for start := time.Now(); time.Since(start) < limit; runtime.Gosched() {
		d.mutex.Lock()
		held := len(d.cache)
		d.mutex.Unlock()
		if held >= count {
			return
		}
	}
}

// powerOff cuts the power and returns the device that survives. Any subset of the cached sectors
// may survive; overlapping writes are applied in arrival order.
func (d *device) powerOff(random *rand.Rand) (left *device, summary string) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.poweredOff = true
	left = &device{size: d.size, durable: maps.Clone(d.durable)}
	mode := cutModes[random.IntN(len(cutModes))]
	kept, torn := 0, 0
	prefix := random.IntN(len(d.cache) + 1)
	for i, w := range d.cache {
		switch mode {
		case "nothing of the cache":
		case "all of the cache":
			w.apply(left.durable)
			kept++
		case "the first of the cache":
			if i < prefix {
				w.apply(left.durable)
				kept++
			}
		case "any of the cache":
			if random.IntN(2) == 0 {
				w.apply(left.durable)
				kept++
			}
		case "any sectors of the cache":
			if w.tear(left.durable, random) {
				torn++
			} else {
				kept++
			}
		}
	}
	left.live = maps.Clone(left.durable)
	return left, fmt.Sprintf("%s: of %d writes %d whole, %d torn", mode, len(d.cache), kept, torn)
}

var cutModes = []string{
	"nothing of the cache", "all of the cache", "the first of the cache", "any of the cache", "any sectors of the cache",
}

// tear applies a random subset of the write's sectors, and reports whether any was dropped.
func (w deviceWrite) tear(pages map[int64]*devicePage, random *rand.Rand) (torn bool) {
	for at := 0; at < len(w.bytes); at += sectorBytes {
		if random.IntN(2) == 0 {
			torn = true
			continue
		}
		deviceWrite{w.offset + int64(at), w.bytes[at:min(at+sectorBytes, len(w.bytes))]}.apply(pages)
	}
	return torn
}
