// Package cgroup finds the memory limit that Linux control groups put on this process.
package cgroup

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// unlimitedBytes is below the value by which cgroup v1 means no limit, for any page size.
const unlimitedBytes = 1 << 62

// MemoryLimit returns the lowest memory limit of this process's cgroup and its ancestors, or 0 if
// there is none or it cannot be read. Only cgroup v1 reveals the limits of invisible ancestors.
// root is the root of the file system.
func MemoryLimit(root fs.FS) int64 {
	lowest := int64(unlimitedBytes)
	for _, line := range readLines(root, "/proc/self/cgroup") { // ID:CONTROLLERS:PATH
		fields := strings.SplitN(line, ":", 3)
		if len(fields) < 3 {
			continue
		}
		fileSystem := "cgroup2"
		if hasMemoryController(fields[1]) {
			fileSystem = "cgroup"
		} else if fields[1] != "" {
			continue
		}
		for _, dir := range directories(root, fileSystem, fields[2]) {
			for _, text := range readLimits(root, fileSystem, dir) {
				if n, err := strconv.ParseInt(text, 10, 64); err == nil && n > 0 { // otherwise "max"
					lowest = min(lowest, n)
				}
			}
		}
	}
	if lowest == unlimitedBytes {
		return 0
	}
	return lowest
}

// readLimits returns the limits in a cgroup's directory. memory.high is one, because the kernel
// throttles a process above it.
func readLimits(root fs.FS, fileSystem, dir string) []string {
	read := func(name string) []string { return readLines(root, path.Join(dir, name)) }
	if fileSystem == "cgroup2" {
		return append(read("memory.max"), read("memory.high")...)
	}
	limits := read("memory.limit_in_bytes")
	for _, line := range read("memory.stat") {
		if limit, ok := strings.CutPrefix(line, "hierarchical_memory_limit "); ok {
			limits = append(limits, limit)
		}
	}
	return limits
}

// directories returns the directories of a cgroup and its ancestors, in all mounts of its hierarchy.
// In a container without a cgroup namespace, the mount's root is the container's own cgroup.
func directories(root fs.FS, fileSystem, group string) (dirs []string) {
	if !path.IsAbs(group) || slices.Contains(strings.Split(group, "/"), "..") { // outside the namespace
		return nil
	}
	for _, line := range readLines(root, "/proc/self/mountinfo") {
		// ID PARENT DEVICE ROOT MOUNT-POINT OPTIONS... - TYPE SOURCE OPTIONS
		before, after, _ := strings.Cut(line, " - ")
		mount, kind := strings.Fields(before), strings.Fields(after)
		if len(mount) < 5 || len(kind) < 3 || kind[0] != fileSystem || fileSystem == "cgroup" && !hasMemoryController(kind[2]) {
			continue
		}
		below, isVisible := strings.CutPrefix(group+"/", strings.TrimSuffix(unescape(mount[3]), "/")+"/")
		for dir := path.Clean("/" + below); isVisible; dir, isVisible = path.Dir(dir), dir != "/" {
			dirs = append(dirs, path.Join(unescape(mount[4]), dir))
		}
	}
	return dirs
}

// unescape decodes a path in mountinfo.
var unescape = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace

func hasMemoryController(list string) bool {
	return slices.Contains(strings.Split(list, ","), "memory")
}

// readLines returns no lines for a file that cannot be read, as on other operating systems.
func readLines(root fs.FS, name string) []string {
	text, _ := fs.ReadFile(root, strings.TrimPrefix(name, "/"))
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })
}
