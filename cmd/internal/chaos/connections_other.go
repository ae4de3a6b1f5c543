//go:build !linux

package chaos

// The connections of a process are known only on Linux.

func findProcesses([]string) []string { return nil }
func listServers([]string) []string   { return nil }
