package disk

import (
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// deviceAttributes are the files in sysfs that can name a block device. Unlike its number and the UUID
// of its file system, they stay with a volume that is attached elsewhere, and differ for its clone.
var deviceAttributes = []string{"dm/uuid", "loop/backing_file", "serial", "device/serial", "wwid", "device/wwid"}

// deviceIdentity returns the parts of a location that tell a clone of the device from the original.
// Each source has its own part, so that only like values are compared.
func deviceIdentity(dir string) []string {
	var status unix.Stat_t
	var volume unix.Statfs_t
	if unix.Stat(dir, &status) != nil || unix.Statfs(dir, &volume) != nil {
		return nil
	}
	if kind := fileSystem(dir); kind == "zfs" || kind == "btrfs" {
		return []string{digest(fmt.Sprint(volume.Fsid.Val))} // that of the dataset or subvolume
	}
	number := uint64(status.Dev) // it has 32 bits on some architectures
	if unix.Major(number) == 0 {
		return nil // no block device: a network file system is meant to be shared by machines
	}
	machine := ""
	if !isInContainer() {
		machine = readAttribute("/etc/machine-id")
	}
	return blockDeviceIdentity(fmt.Sprintf("/sys/dev/block/%d:%d/", unix.Major(number), unix.Minor(number)), machine)
}

// blockDeviceIdentity uses the first attribute that the device has, and otherwise the machine's ID.
func blockDeviceIdentity(device, machine string) []string {
	if readAttribute(device+"partition") != "" {
		device += "../"
	}
	parts := []string{""} // the part of ZFS and Btrfs
	for _, name := range deviceAttributes {
		parts = append(parts, digest(readAttribute(device+name)))
		if parts[len(parts)-1] != "" {
			return parts
		}
	}
	return append(parts, digest(machine))
}

// isInContainer reports whether /etc/machine-id may belong to an image, and change with it.
func isInContainer() bool {
	exists := func(path string) bool { return unix.Access(path, unix.F_OK) == nil }
	return os.Getenv("KUBERNETES_SERVICE_HOST") != "" || os.Getenv("container") != "" ||
		slices.ContainsFunc([]string{"/.dockerenv", "/run/.containerenv"}, exists)
}

// readAttribute returns the start of a file, or "".
func readAttribute(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	var p [4096]byte
	n, _ := file.Read(p[:])
	return strings.TrimSpace(string(p[:n]))
}

func digest(value string) string {
	if value == "" {
		return ""
	}
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(value)))
}
