package explore

import (
	"math/bits"
	"reflect"
	"slices"
	"unsafe"
)

// The IDs of three symmetric nodes. No other number in a model may have one of these values.
const (
	A = 101 + iota
	B
	C
)

// permutations are all assignments of the three IDs to three nodes.
var permutations = [...][3]uint64{{A, B, C}, {A, C, B}, {B, A, C}, {B, C, A}, {C, A, B}, {C, B, A}}

// Fingerprint is the hash of a part of a state, once per permutation of the node IDs. States that
// differ only by such a permutation get the same key, so only one of them is visited.
type Fingerprint [len(permutations)]uint64

// Key combines the fingerprints of a state's parts, in any order. A part should therefore include
// the ID of its node.
func Key(parts ...*Fingerprint) uint64 {
	var sum Fingerprint
	for _, p := range parts {
		for i := range sum {
			sum[i] += p[i]
		}
	}
	return slices.Min(sum[:])
}

// FingerprintOf returns the fingerprint of plain data. A slice that contains node IDs is hashed as
// a set, and any other slice as a list.
func FingerprintOf[T any](v *T) *Fingerprint {
	p := &Fingerprint{}
	layoutOf(reflect.TypeFor[T]()).hash(unsafe.Pointer(v), p)
	return p
}

// mix adds a number to a hash.
func mix(hash, x uint64) uint64 {
	high, low := bits.Mul64(hash^0x9e3779b97f4a7c15, x^0xd1b54a32d192ed03)
	return high ^ low ^ bits.RotateLeft64(hash, 23)
}

// add hashes a number, and reports whether it is a node ID.
func (p *Fingerprint) add(x uint64) (named bool) {
	if x-A < 3 {
		for i := range p {
			p[i] = mix(p[i], permutations[i][x-A])
		}
		return true
	}
	for i := range p {
		p[i] = mix(p[i], x)
	}
	return false
}

// hash hashes the value at an address, and reports whether it contains a node ID.
func (l *layout) hash(at unsafe.Pointer, p *Fingerprint) (named bool) {
	if l == nil {
		return false
	}
	switch l.kind {
	case reflect.Struct:
		for _, f := range l.fields {
			named = f.layout.hash(unsafe.Add(at, f.offset), p) || named
		}
		return named
	case reflect.Array:
		return l.hashList(at, l.length, p)
	case reflect.Slice:
		slice := *(*[]struct{})(at)
		return l.hashList(unsafe.Pointer(unsafe.SliceData(slice)), len(slice), p)
	case reflect.Pointer:
		if at = *(*unsafe.Pointer)(at); at == nil {
			return p.add(0)
		}
		p.add(1)
		return l.elem.hash(at, p)
	case reflect.Bool, reflect.Int8, reflect.Uint8:
		return p.add(uint64(*(*uint8)(at)))
	case reflect.Int16, reflect.Uint16:
		return p.add(uint64(*(*uint16)(at)))
	case reflect.Int32, reflect.Uint32:
		return p.add(uint64(*(*uint32)(at)))
	default:
		return p.add(*(*uint64)(at))
	}
}

// hashList hashes the elements in order, or as a set if they contain node IDs.
func (l *layout) hashList(at unsafe.Pointer, length int, p *Fingerprint) (named bool) {
	p.add(uint64(length))
	if l.elem == nil || length == 0 {
		return false
	}
	if l.elem.kind == reflect.Uint8 && length%8 == 0 { // a UUID, hashed as 64-bit words
		for i := 0; i < length; i += 8 {
			named = p.add(*(*uint64)(unsafe.Add(at, i))) || named
		}
		return named
	}
	list, set := *p, *p
	for i := range length {
		var element Fingerprint
		named = l.elem.hash(unsafe.Add(at, uintptr(i)*l.elem.typ.Size()), &element) || named
		for k, e := range element {
			list[k], set[k] = mix(list[k], e), set[k]+mix(e, 5)
		}
	}
	if *p = list; named {
		*p = set
	}
	return named
}
