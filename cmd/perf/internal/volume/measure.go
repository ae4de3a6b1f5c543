//go:build linux

package volume

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

// Counters are the cumulative work of a volume.
type Counters struct {
	Operations, BytesRead, BytesWritten float64
	CPUSeconds                          float64 // of the emulator
}

// Counters reads the device's counters, which include the file system's own I/O.
func (v *Volume) Counters() Counters {
	const sectorBytes = 512
	var reads, sectorsRead, writes, sectorsWritten, other float64
	text, _ := os.ReadFile(filepath.Join("/sys/block", v.device, "stat")) // exists until Close
	_, _ = fmt.Sscan(string(text), &reads, &other, &sectorsRead, &other, &writes, &other, &sectorsWritten)
	return Counters{reads + writes, sectorsRead * sectorBytes, sectorsWritten * sectorBytes, v.emulator.Usage().CPU.Seconds()}
}

// probeFileBytes is the size of the file that Measure uses.
const probeFileBytes = 16 << 20

// Measure describes what the volume delivers to direct I/O, in four probes of the given duration.
func (v *Volume) Measure(ctx context.Context, duration time.Duration) (string, error) {
	const large, small = 256 << 10, 4 << 10
	buffer, err := unix.Mmap(-1, 0, probeFileBytes, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		return "", err
	}
	defer func() { _ = unix.Munmap(buffer) }()
	f, err := os.OpenFile(filepath.Join(v.Dir, "probe"), os.O_CREATE|os.O_RDWR|unix.O_DIRECT|unix.O_DSYNC, 0o600)
	if err != nil {
		return "", err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	_, err = f.Write(buffer)
	run := func(transfer transferFunc, size, depth int) (latencies []time.Duration) {
		if err == nil {
			latencies, err = probe(ctx, transfer, buffer[:size], depth, duration)
		}
		return latencies
	}
	start, before := time.Now(), v.Counters()
	writes, reads := run(f.WriteAt, large, 8), run(f.ReadAt, large, 8)
	cores := (v.Counters().CPUSeconds - before.CPUSeconds) / time.Since(start).Seconds()
	operations, lone := run(f.ReadAt, small, 16), run(f.WriteAt, small, 1)
	if err != nil {
		return "", fmt.Errorf("measure the volume: %w", err)
	}
	rate := func(latencies []time.Duration) float64 { return float64(len(latencies)) / duration.Seconds() }
	return fmt.Sprintf("The volume writes %.0f MB/s or reads %.0f MB/s, for which its emulator takes %.0f%% of a core. "+
		"It does %.0f IOPS, and a lone synced write takes %.2f ms (p99 %.2f).",
		rate(writes)*large/1e6, rate(reads)*large/1e6, 100*cores, rate(operations),
		1e3*lone[len(lone)/2].Seconds(), 1e3*lone[len(lone)*99/100].Seconds()), nil
}

type transferFunc func(block []byte, offset int64) (int, error)

// probe keeps depth transfers at random offsets in flight. It returns the sorted latencies of those
// that complete within the duration, which starts once the saved capacity is used up.
func probe(ctx context.Context, transfer transferFunc, block []byte, depth int, duration time.Duration) ([]time.Duration, error) {
	start, latencies := time.Now().Add(2*burst), make([][]time.Duration, depth)
	var workers errgroup.Group
	for i := range depth {
		workers.Go(func() error {
			for ctx.Err() == nil {
				began := time.Now()
				_, err := transfer(block, int64(rand.N(probeFileBytes/len(block))*len(block)))
				if err != nil || time.Since(start) > duration {
					return err
				}
				if time.Now().After(start) {
					latencies[i] = append(latencies[i], time.Since(began))
				}
			}
			return context.Cause(ctx)
		})
	}
	err := workers.Wait()
	all := slices.Concat(latencies...)
	slices.Sort(all)
	if err == nil && len(all) == 0 {
		err = fmt.Errorf("no transfer completed in %v", duration)
	}
	return all, err
}
