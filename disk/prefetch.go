//go:build amd64 || arm64

package disk

const canPrefetch = true

// prefetch starts to load size bytes into the processor's cache, from a distance after p on. A prefetch
// never faults, so the bytes need not exist.
//
//go:noescape
func prefetch(p *byte, distance, size int)
