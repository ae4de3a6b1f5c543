package demo

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"

	"barnabas/core/env"
	"barnabas/core/record"
)

// FlipBit inverts one bit of a random batch of orders, behind the broker's back. The broker finds it
// when it reads the batch from the file, at the latest in its next scrub.
func (c *cluster) FlipBit(broker int32) (string, error) {
	dir, found := c.dirs.Load(broker)
	if !found {
		return "", fmt.Errorf("broker %d does not exist", broker)
	}
	for _, partition := range rand.Perm(partitions) {
		name := fmt.Sprint(topic, "-", partition)
		entries, _ := os.ReadDir(filepath.Join(dir.(string), name)) // missing until the first writeback
		for _, e := range entries {
			if filepath.Ext(e.Name()) != ".log" {
				continue
			}
			offset, err := flipInSegment(filepath.Join(dir.(string), name, e.Name()))
			if !errors.Is(err, errNoBatch) {
				return fmt.Sprintf("broker=%d: flipped a bit in %s at offset %d", broker, name, offset), err
			}
		}
	}
	return "", fmt.Errorf("broker %d has no records in its segment files yet; try again in a few seconds", broker)
}

var errNoBatch = errors.New("the segment has no batch to corrupt")

// flipInSegment returns the base offset of the batch that it has corrupted. It spares the end of the
// file, which the broker may write again from memory, and stops at a batch that is already corrupt.
func flipInSegment(file string) (record.Offset, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return 0, err
	}
	var chosen record.Header
	position := 0
	for at, n := 0, 1; ; n++ {
		h, err := record.Check(data[at:])
		if at += int(h.Length); err != nil || at > len(data)-2*env.BlockBytes {
			break
		}
		if rand.IntN(n) == 0 {
			chosen, position = h, at-1
		}
	}
	if position == 0 {
		return 0, errNoBatch
	}
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	if err != nil {
		return 0, err
	}
	_, err = f.WriteAt([]byte{data[position] ^ 1}, int64(position))
	return chosen.BaseOffset, errors.Join(err, f.Close())
}
