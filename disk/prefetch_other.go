//go:build !amd64 && !arm64

package disk

const canPrefetch = false

func prefetch(*byte, int, int) {}
