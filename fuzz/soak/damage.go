//go:build unix

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"barnabas/fuzz/harness"
)

// Disk faults hit the topic of the current round. Each partition has one broker that they spare,
// so every batch keeps an intact copy, however late the others find their damage.

// damageable returns the partition directories that a fault may hit on this broker.
func (r *runner) damageable(b *broker) (dirs []string) {
	for p := range partitions {
		if p%len(r.cluster.brokers) != int(b.ID-1) {
			name := fmt.Sprintf("%s-%d", r.topic(), p)
			b.damaged.Store(name, true)
			dirs = append(dirs, filepath.Join(b.DataDir, name))
		}
	}
	return dirs
}

// flipBits flips one bit in each segment file of a running broker.
func (r *runner) flipBits(b *broker, point float64) error {
	flipped := 0
	for _, dir := range r.damageable(b) {
		files, err := filepath.Glob(filepath.Join(dir, "*.log"))
		if err != nil {
			return err
		}
		for _, file := range files {
			if ok, err := flipBit(file, point); ok {
				flipped++
			} else if err != nil && !errors.Is(err, os.ErrNotExist) { // tiered segments are evicted meanwhile
				return err
			}
		}
	}
	r.log.Printf("  flipped %d bits", flipped)
	return nil
}

// flipBit flips a bit in the first half of a file, which the broker has finished writing.
func flipBit(path string, point float64) (ok bool, err error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return false, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || info.Size() < 1<<20 {
		return false, err
	}
	at, p := int64(point*float64(info.Size()/2)), []byte{0}
	if _, err := f.ReadAt(p, at); err != nil {
		return false, err
	}
	p[0] ^= 1
	if _, err := f.WriteAt(p, at); err != nil {
		return false, err
	}
	return true, f.Sync()
}

// removeFiles restarts a broker without one of its partition directories.
func (r *runner) removeFiles(ctx context.Context, b *broker, point float64) error {
	if err := r.cluster.stop(ctx, syscall.SIGTERM, b); err != nil {
		return err
	}
	dirs := r.damageable(b)
	dir := dirs[int(point*float64(len(dirs)))]
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	r.log.Printf("  removed %s", filepath.Base(dir))
	return r.cluster.startAll(ctx)
}

var (
	partitionName = regexp.MustCompile(`\bsoak-\d+-\d+\b`)
	damageWords   = strings.NewReplacer(" ERROR ", " ", "DAMAGED", "", "MISSING", "", "corrupt", "")
)

// isAlarming reports whether no fault justifies a line of the broker's log. A disk fault justifies
// reports of corruption in its partitions, and nothing worse.
func (b *broker) isAlarming(line string) bool {
	_, isDamaged := b.damaged.Load(partitionName.FindString(line))
	// The controller repeats what another broker has logged.
	if isDamaged || strings.Contains(line, "has corrupt replicas: moving the leadership") {
		line = damageWords.Replace(line)
	}
	return harness.IsAlarming(line)
}
