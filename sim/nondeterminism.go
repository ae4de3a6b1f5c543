package sim

import (
	"time"
	"unsafe"
)

// nondeterminismSources returns deliberate sources of nondeterminism that the determinism check
// must detect. Each yields a value that a program should not depend on. They are here because the
// architecture test forbids them in core.
func nondeterminismSources() map[string]func() uint64 {
	return map[string]func() uint64{
		"map-range":     rangeOverMap,
		"wall-clock":    func() uint64 { return uint64(time.Now().UnixNano()) },
		"pointer-order": orderOfPointers,
	}
}

// NondeterminismSources returns the names of the sources of nondeterminism that
// Options.Nondeterminism accepts.
func NondeterminismSources() []string { return []string{"map-range", "pointer-order", "wall-clock"} }

// rangeOverMap returns the first key in a map's iteration order.
func rangeOverMap() uint64 {
	for k := range map[uint64]bool{1: true, 2: true, 3: true, 4: true, 5: true, 6: true, 7: true, 8: true, 9: true} {
		return k
	}
	return 0
}

// retainedAllocations keeps the objects of orderOfPointers alive, so that their addresses are not
// reused.
var retainedAllocations [64]*[128]byte

// orderOfPointers returns a value that depends on the addresses of new objects, as sorting by
// pointer would.
func orderOfPointers() (order uint64) {
	for i := range retainedAllocations {
		retainedAllocations[i] = new([128]byte)
		order = order*31 + uint64(uintptr(unsafe.Pointer(retainedAllocations[i]))>>4)
	}
	return order
}
