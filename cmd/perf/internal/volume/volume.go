//go:build linux

// Package volume mounts ext4 on an emulated cloud volume: a loop device over a FUSE file whose
// server enforces the limits. It needs root, Linux 6.2, a C compiler and libfuse 3.
package volume

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"barnabas/fuzz/harness"
)

// The bandwidth and the IOPS are the baseline of AWS gp3.
const (
	BytesPerSecond = 125 << 20
	iops           = 3000
	latency        = 800 * time.Microsecond
	burst          = 100 * time.Millisecond // how long unused capacity is kept
)

// DirtyBytes limits the dirty pages of a volume, so that a short load reaches a steady state.
const DirtyBytes = 128 << 20

//go:embed emulator/emulator.c
var emulatorSource string

// Volume is a mounted volume.
type Volume struct {
	Dir string // the mount point

	device   string // such as "loop8"
	emulator *harness.Process
	undo     []func() error // in the order of the steps that they undo
}

// Mount creates a volume that holds size bytes in memory, in a new directory in parent.
func Mount(ctx context.Context, parent string, size int64) (*Volume, error) {
	return MountWith(ctx, parent, size, Limits{BytesPerSecond, iops, latency})
}

// Limits are the speed of a volume.
type Limits struct {
	BytesPerSecond, IOPS int64
	Latency              time.Duration
}

// MountWith is Mount with other limits than those of gp3.
func MountWith(ctx context.Context, parent string, size int64, limits Limits) (*Volume, error) {
	if os.Geteuid() != 0 {
		return nil, errors.New("an emulated volume needs root")
	}
	dir, err := os.MkdirTemp(parent, "volume-")
	if err != nil {
		return nil, err
	}
	v := &Volume{Dir: filepath.Join(dir, "mount")}
	v.onClose(func() error { return os.RemoveAll(dir) })
	image := filepath.Join(dir, "image")
	err = v.startEmulator(ctx, image, size, limits)
	if err == nil {
		err = v.attach(image)
	}
	if err == nil {
		err = v.mountFileSystem(ctx)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("emulated volume: %w", err), v.Close())
	}
	return v, nil
}

func (v *Volume) onClose(step func() error) { v.undo = append(v.undo, step) }

// Close removes all that Mount has created. It retries a step whose subject is busy, because the
// kernel releases loop devices and the files of a killed process asynchronously.
func (v *Volume) Close() (failures error) {
	for _, step := range slices.Backward(v.undo) {
		err := step()
		for start := time.Now(); errors.Is(err, unix.EBUSY) && time.Since(start) < 10*time.Second; err = step() {
			time.Sleep(20 * time.Millisecond)
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("remove the volume %s (%s): %w", v.Dir, v.device, err))
		}
	}
	return failures
}

func (v *Volume) startEmulator(ctx context.Context, image string, size int64, l Limits) (err error) {
	program := filepath.Join(filepath.Dir(image), "emulator")
	compiler := exec.CommandContext(ctx, "cc", "-std=c23", "-O2", "-I/usr/include/fuse3", "-o", program, "-xc", "-", "-lfuse3")
	compiler.Stdin = strings.NewReader(emulatorSource)
	if out, err := compiler.CombinedOutput(); err != nil {
		return fmt.Errorf("compile the emulator (needs GCC 16 and libfuse3-dev): %w: %s", err, out)
	}
	if err := os.WriteFile(image, nil, 0o600); err != nil {
		return err
	}
	limits := strings.Fields(fmt.Sprint(size, l.BytesPerSecond, l.IOPS, l.Latency.Seconds(), burst.Seconds()))
	command := exec.Command(program, append([]string{image}, limits...)...)
	v.emulator, err = harness.Start(command, harness.Options{Name: "the emulator", LogFile: program + ".log"})
	if err != nil {
		return err
	}
	v.onClose(func() error {
		v.emulator.Kill()
		_ = unix.Unmount(image, unix.MNT_DETACH) // the emulator may not have mounted it yet
		return nil
	})
	for !v.emulator.HasExited() {
		if info, err := os.Stat(image); err == nil && info.Size() > 0 {
			if warning := v.emulator.Log(); warning != "" {
				log.Print(warning)
			}
			return nil
		}
		if err := harness.Sleep(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
	return fmt.Errorf("the emulator has exited (%v): %s", command.ProcessState, v.emulator.Log())
}

// attach puts a new loop device over the image. An existing device would keep the settings.
func (v *Volume) attach(image string) error {
	const anyNumber = ^uintptr(0)
	control, err := os.Open("/dev/loop-control")
	if err != nil {
		return err
	}
	v.onClose(control.Close)
	number, _, errno := unix.Syscall(unix.SYS_IOCTL, control.Fd(), unix.LOOP_CTL_ADD, anyNumber)
	if errno != 0 {
		return fmt.Errorf("add a loop device: %w", errno)
	}
	v.device = fmt.Sprint("loop", number)
	v.onClose(func() error { return unix.IoctlSetInt(int(control.Fd()), unix.LOOP_CTL_REMOVE, int(number)) })
	device, err := os.OpenFile("/dev/"+v.device, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	v.onClose(device.Close) // the last close detaches the image
	backing, err := unix.Open(image, unix.O_RDWR|unix.O_DIRECT|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open %s: %w", image, err)
	}
	defer unix.Close(backing)
	config := unix.LoopConfig{Fd: uint32(backing), Size: 512}
	config.Info.Flags = unix.LO_FLAGS_AUTOCLEAR | unix.LO_FLAGS_DIRECT_IO
	if err := unix.IoctlLoopConfigure(int(device.Fd()), &config); err != nil {
		return fmt.Errorf("configure %s: %w", v.device, err)
	}
	return errors.Join(
		v.set("queue/write_cache", "write through"), v.set("queue/max_sectors_kb", 256),
		v.set("queue/nr_requests", 64), v.SetReadAhead(DefaultReadAhead))
}

// DefaultReadAhead is the read_ahead_kb of a new volume, as RHEL's default profiles set it.
const DefaultReadAhead = 4096

// SetReadAhead sets the device's read_ahead_kb, which applies to files that are opened afterward.
func (v *Volume) SetReadAhead(kib int) error { return v.set("queue/read_ahead_kb", kib) }

// LimitDirtyPages applies DirtyBytes to this device only. Linux stores the limit as a fraction of
// the available memory, so call it again after large allocations.
func (v *Volume) LimitDirtyPages() error {
	return errors.Join(v.set("bdi/max_bytes", DirtyBytes), v.set("bdi/strict_limit", 1))
}

func (v *Volume) set(name string, value any) error {
	return os.WriteFile(filepath.Join("/sys/block", v.device, name), fmt.Append(nil, value), 0)
}

func (v *Volume) mountFileSystem(ctx context.Context) error {
	// The journal has the size that a volume of 16 GiB gets. A smaller one would force checkpoints.
	mkfs := exec.CommandContext(ctx, "mkfs.ext4", "-q", "-m0", "-J", "size=128",
		"-E", "nodiscard,assume_storage_prezeroed=1", "/dev/"+v.device)
	if out, err := mkfs.CombinedOutput(); err != nil {
		return fmt.Errorf("mkfs.ext4 (needs e2fsprogs 1.47): %w: %s", err, out)
	}
	if err := os.Mkdir(v.Dir, 0o700); err != nil {
		return err
	}
	if err := unix.Mount("/dev/"+v.device, v.Dir, "ext4", 0, ""); err != nil {
		return fmt.Errorf("mount %s: %w", v.device, err)
	}
	v.onClose(func() error { return unix.Unmount(v.Dir, unix.MNT_DETACH) })
	return nil
}
