package reach

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/coverage"
	"strings"

	"barnabas/net/textfile"
)

// This file decodes the two files that an instrumented binary writes to GOCOVERDIR. Go's decoders
// are internal, and "go tool covdata" needs Go and more CPU time than most scenarios.
// TestDecodingMatchesCovdata compares the two.

const (
	metaMagic, counterMagic = "\x00cvm", "\x00cwm"
	formatVersion           = 1
	varintCounters          = 2 // the encoding of counters that the runtime uses

	maxDataBytes = 64 << 20
)

// Meta describes the counters of an instrumented binary.
type Meta struct {
	hash     string
	branches []Branch
	// indexes maps a package and function to the index in branches of each counter, or to -1.
	indexes map[[2]uint64][]int32
}

// OwnMeta returns the Meta of the running program, or nil if it has no counters in core.
func OwnMeta() (*Meta, error) {
	var data bytes.Buffer
	if isInstrumented := coverage.WriteMeta(&data) == nil; !isInstrumented {
		return nil, nil
	}
	m, err := decodeMeta(data.Bytes())
	if err != nil {
		return nil, fmt.Errorf("could not read the coverage data of this binary: %w", err)
	}
	if len(m.branches) == 0 {
		return nil, nil
	}
	return m, nil
}

// Branches returns the measured branches.
func (m *Meta) Branches() []Branch { return m.branches }

// Executed returns the indexes of the branches that were executed, according to a counter file.
func (m *Meta) Executed(path string) ([]int32, error) {
	data, err := textfile.ReadBytes(path, maxDataBytes)
	if err != nil {
		return nil, err
	}
	executed, err := m.decodeCounters(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return executed, nil
}

// ReadCoverDir returns the counts of a GOCOVERDIR, with each process as one run. It returns nil if
// the directory has no coverage data.
func ReadCoverDir(dir string) (*Counts, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	var m *Meta
	var counterFiles []string
	for _, entry := range entries {
		switch path := filepath.Join(dir, entry.Name()); {
		case strings.HasPrefix(entry.Name(), "covcounters."):
			counterFiles = append(counterFiles, path)
		case !strings.HasPrefix(entry.Name(), "covmeta."):
		case m != nil:
			return nil, fmt.Errorf("%s has the coverage data of several builds", dir)
		default:
			if m, err = readMeta(path); err != nil {
				return nil, err
			}
		}
	}
	if m == nil || len(m.branches) == 0 {
		return nil, nil
	}
	counts := NewCounts(m.branches)
	for _, path := range counterFiles {
		executed, err := m.Executed(path)
		if err != nil {
			return nil, err
		}
		counts.AddRun(executed, 0)
	}
	return counts, nil
}

func readMeta(path string) (*Meta, error) {
	data, err := textfile.ReadBytes(path, maxDataBytes)
	if err != nil {
		return nil, err
	}
	m, err := decodeMeta(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return m, nil
}

func decodeMeta(data []byte) (*Meta, error) {
	d := &decoder{data: data}
	d.expectHeader(metaMagic)
	d.take(8) // the file's length
	packages := d.uint64()
	m := &Meta{hash: string(d.take(16)), indexes: map[[2]uint64][]int32{}}
	d.take(16) // the string table's place, the mode and the granularity
	for pkg := uint64(0); pkg < packages && d.err == nil; pkg++ {
		offsets := d.offset
		d.offset = d.uint64()
		m.decodePackage(d, pkg)
		d.offset = offsets + 8
	}
	return m, d.err
}

// decodePackage adds the functions of the package that begins at the decoder's offset.
func (m *Meta) decodePackage(d *decoder, pkg uint64) {
	start := d.offset
	d.take(40) // the length, names, hash and number of files
	functions := d.uint32()
	offsets := d.offset
	d.take(4 * functions)
	var texts []string
	for n := d.varint(); n > 0 && d.err == nil; n-- {
		texts = append(texts, string(d.take(d.varint())))
	}
	for function := uint64(0); function < functions && d.err == nil; function++ {
		d.offset = offsets + 4*function
		d.offset = start + d.uint32()
		blocks, _, fileIndex := d.varint(), d.varint(), d.varint()
		if fileIndex >= uint64(len(texts)) {
			d.err = errCorrupt
			return
		}
		file, isOurs := strings.CutPrefix(texts[fileIndex], modulePath+"/")
		if !isOurs || !isMeasured(file) {
			continue
		}
		var indexes []int32
		for ; blocks > 0 && d.err == nil; blocks-- {
			b, index := Branch{file, d.position(), d.position(), int(d.varint())}, int32(-1)
			if b.Statements > 0 {
				index, m.branches = int32(len(m.branches)), append(m.branches, b)
			}
			indexes = append(indexes, index)
		}
		m.indexes[[2]uint64{pkg, function}] = indexes
	}
}

func (m *Meta) decodeCounters(data []byte) (executed []int32, err error) {
	d := &decoder{data: data}
	d.expectHeader(counterMagic)
	hash, encoding := string(d.take(16)), d.take(8)
	switch {
	case d.err != nil:
		return nil, d.err
	case hash != m.hash:
		return nil, errors.New("the counters belong to another build")
	case encoding[0] != varintCounters:
		return nil, errUnknownFormat
	}
	functions := d.uint64()
	d.take(d.uint32() + d.uint32()) // the string table and the process's arguments
	for ; functions > 0 && d.err == nil; functions-- {
		counters, indexes := d.varint(), m.indexes[[2]uint64{d.varint(), d.varint()}]
		for i := uint64(0); i < counters && d.err == nil; i++ {
			if count := d.varint(); count > 0 && i < uint64(len(indexes)) && indexes[i] >= 0 {
				executed = append(executed, indexes[i])
			}
		}
	}
	return executed, d.err
}

var (
	errCorrupt       = errors.New("the coverage data is truncated or corrupt")
	errUnknownFormat = errors.New("the coverage data has an unknown format")
)

// decoder reads little-endian values. After an error, it returns zeros.
type decoder struct {
	data   []byte
	offset uint64
	err    error
}

func (d *decoder) take(n uint64) []byte {
	if size := uint64(len(d.data)); d.err == nil && (d.offset > size || n > size-d.offset) {
		d.err = errCorrupt
	}
	if d.err != nil {
		return make([]byte, 8)
	}
	d.offset += n
	return d.data[d.offset-n : d.offset]
}

func (d *decoder) uint32() uint64 { return uint64(binary.LittleEndian.Uint32(d.take(4))) }

func (d *decoder) uint64() uint64 { return binary.LittleEndian.Uint64(d.take(8)) }

func (d *decoder) varint() uint64 {
	value, size := binary.Uvarint(d.data[min(d.offset, uint64(len(d.data))):])
	if size <= 0 && d.err == nil {
		d.err = errCorrupt
	}
	if d.err != nil {
		return 0
	}
	d.offset += uint64(size)
	return value
}

func (d *decoder) position() Position { return Position{int(d.varint()), int(d.varint())} }

func (d *decoder) expectHeader(magic string) {
	gotMagic, version := string(d.take(4)), d.uint32()
	if d.err == nil && (gotMagic != magic || version != formatVersion) {
		d.err = errUnknownFormat
	}
}
