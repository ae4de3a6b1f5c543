//go:build !linux

package archive

func dropFromPageCache(string) {}
