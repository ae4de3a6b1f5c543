//go:build unix

package main

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"runtime/metrics"
	"sync/atomic"
	"syscall"

	"barnabas/disk"
)

// memoryLimit bounds the memory of this program. The garbage collector aims at half of it.
const memoryLimit = 2 << 30

// resources measures disk and memory use against their limits.
type resources struct {
	dir                  string
	diskLimit            int64
	disk                 atomic.Int64 // at the last check
	peakDisk, peakMemory int64
}

func defaultDiskLimit(dir string) (int64, error) {
	free := disk.FreeBytes(dir)
	if free < 0 {
		return 0, fmt.Errorf("the free space of %s is unknown", dir)
	}
	return min(free/2, 64<<30), nil
}

func (r *resources) check() error { return r.record(diskUse(r.dir), memoryUse()) }

func (r *resources) record(disk, memory int64) error {
	r.disk.Store(disk)
	r.peakDisk, r.peakMemory = max(r.peakDisk, disk), max(r.peakMemory, memory)
	if disk > r.diskLimit {
		return fmt.Errorf("disk use is %s, above the limit of %s (see --disk-limit and --rate)",
			mib(disk), mib(r.diskLimit))
	}
	if memory > memoryLimit {
		return fmt.Errorf("the soak program uses %s of memory, above its limit of %s", mib(memory), mib(memoryLimit))
	}
	return nil
}

// diskUse returns the bytes allocated below dir. It skips files that a broker removes meanwhile.
func diskUse(dir string) (bytes int64) {
	filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err == nil {
			if info, err := entry.Info(); err == nil {
				bytes += info.Sys().(*syscall.Stat_t).Blocks * 512
			}
		}
		return nil
	})
	return bytes
}

func memoryUse() int64 {
	samples := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64() - samples[1].Value.Uint64())
}
