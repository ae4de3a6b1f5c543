//go:build e2e

package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// deviceBytes is the size of the emulated disk.
const deviceBytes = 512 << 20

// createFileSystem returns a device with an empty ext4 file system.
func createFileSystem(dir string) (*device, error) {
	path := filepath.Join(dir, "empty.image")
	defer os.Remove(path)
	image, err := os.Create(path)
	if err == nil {
		err = errors.Join(image.Truncate(deviceBytes), image.Close())
	}
	if err != nil {
		return nil, err
	}
	// Disable lazy initialization, so that the kernel does no background writes.
	if err := runTool("mkfs.ext4", "-q", "-F", "-E", "lazy_itable_init=0,lazy_journal_init=0,nodiscard", path); err != nil {
		return nil, err
	}
	return loadDevice(path)
}

// mountedDevice is a device that is exposed as a FUSE file, whose file system is mounted through a
// loop device.
//
// Kernel I/O on these mounts waits for this process, so this process must never access them itself
// and leaves that to child processes. If it is killed, the children get errors and nothing hangs.
type mountedDevice struct {
	server *fuseServer
	root   string // the mount point of the ext4 file system
}

// mountDevice mounts the device's file system under the given directory, with the given options.
// After a power cut, mounting replays the ext4 journal.
func mountDevice(d *device, below, options string) (*mountedDevice, error) {
	shown, root := filepath.Join(below, "shown"), filepath.Join(below, "root")
	if err := errors.Join(os.MkdirAll(shown, 0o700), os.MkdirAll(root, 0o700)); err != nil {
		return nil, err
	}
	server, err := serveDevice(d, shown)
	if err != nil {
		return nil, err
	}
	if err := runTool("mount", "-t", "ext4", "-o", "loop,noatime,"+options, filepath.Join(shown, deviceFile), root); err != nil {
		return nil, errors.Join(err, server.stop())
	}
	return &mountedDevice{server, root}, nil
}

// unmount removes both mounts. No process may be using the file system. It retries because a killed
// process may still have io_uring writes in flight, which keep the file system busy.
func (m *mountedDevice) unmount() error {
	err := runTool("umount", m.root)
	for start := time.Now(); err != nil && time.Since(start) < waitTimeout; pollSleep(start) {
		err = runTool("umount", m.root)
	}
	return errors.Join(err, m.server.stop())
}

// runTool runs a system command.
func runTool(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, out)
	}
	return nil
}
