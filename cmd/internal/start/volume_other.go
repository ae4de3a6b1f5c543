//go:build !unix

package start

func isMountPoint(string) bool { return false }
