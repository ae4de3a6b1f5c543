package tier

import "encoding/binary"

// formatVersion is the version of trailers and topic objects.
const formatVersion = 1

// decoder reads big-endian fields from untrusted bytes. After the end it returns zeros.
type decoder struct {
	rest      []byte
	truncated bool
}

func (d *decoder) bytes(n int) []byte {
	if n < 0 || n > len(d.rest) {
		d.rest, d.truncated = nil, true
		return nil
	}
	p := d.rest[:n:n]
	d.rest = d.rest[n:]
	return p
}

func (d *decoder) unsigned(size int) (n uint64) {
	for _, b := range d.bytes(size) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (d *decoder) uint16() uint16 { return uint16(d.unsigned(2)) }
func (d *decoder) uint32() uint32 { return uint32(d.unsigned(4)) }
func (d *decoder) int64() int64   { return int64(d.unsigned(8)) }

// sized reads a field that appendSized wrote.
func (d *decoder) sized() []byte { return d.bytes(int(d.uint32())) }

// count reads the length of an array. It returns 0 if the elements cannot fit into the remaining
// bytes, so that a corrupt length causes no large allocation.
func (d *decoder) count(minElementBytes int) int {
	n := uint64(d.uint32())
	if n > uint64(len(d.rest)/minElementBytes) {
		d.rest, d.truncated = nil, true
		return 0
	}
	return int(n)
}

// isComplete reports whether the fields filled the input exactly.
func (d *decoder) isComplete() bool { return !d.truncated && len(d.rest) == 0 }

func appendSized[T string | []byte](p []byte, field T) []byte {
	return append(binary.BigEndian.AppendUint32(p, uint32(len(field))), field...)
}

func appendInt64s(p []byte, fields ...int64) []byte {
	for _, n := range fields {
		p = binary.BigEndian.AppendUint64(p, uint64(n))
	}
	return p
}
