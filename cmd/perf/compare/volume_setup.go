//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"barnabas/cmd/perf/internal/link"
	"barnabas/cmd/perf/internal/volume"
)

// roundTrip is added between brokers that have volumes.
const roundTrip = time.Millisecond

// volumeNotePrefix starts the row ID of each line that describes the setup of the volume's loads.
// Each line has its own ID, so that a run replaces only the lines on what it has measured.
const volumeNotePrefix = "volume/"

// prepareVolumes mounts a volume for each broker, and records what a volume and a link deliver.
func (p *phase) prepareVolumes(ctx context.Context) error {
	// The fixed part has room for the journals, the foreground and the first burst of a load.
	const fixedBytes, brokerMemoryBytes = 2048 << 20, 1536 << 20
	seconds := int64((volumeSettleTime(p.duration) + volumeWindow(p.duration)).Seconds())
	size := fixedBytes + seconds*volume.BytesPerSecond
	need := float64(int64(p.brokers-len(p.volumes))*size + int64(p.brokers)*brokerMemoryBytes)
	if available := 1024 * sumFields("/proc/meminfo", "MemAvailable:"); available < need {
		return fmt.Errorf("available memory for volumes and brokers: got %.1f GB, want %.1f", available/1e9, need/1e9)
	}
	for len(p.volumes) < p.brokers {
		v, err := volume.Mount(ctx, p.dir, size)
		if err != nil {
			return err
		}
		p.volumes = append(p.volumes, v)
	}
	text, err := p.volumes[p.brokers-1].Measure(ctx, 500*time.Millisecond)
	if err != nil {
		return err
	}
	if err := p.noteVolume("device", describeHardware()+text); err != nil {
		return err
	}
	if p.brokers == 1 {
		return nil
	}
	text, err = link.Measure(ctx, roundTrip)
	if err != nil {
		return fmt.Errorf("measure the link: %w", err)
	}
	return p.noteVolume("link", text)
}

// noteVolumeSystems records the versions. It fails if a binary does not run.
func (o *options) noteVolumeSystems(ctx context.Context) error {
	for _, s := range o.systems {
		version, err := s.version(ctx)
		if err == nil && s.label == "" {
			text := fmt.Sprintf("Column %s: %s, windows of %v.", s.mode, version, volumeWindow(o.duration))
			err = o.noteVolume("system/"+s.mode, text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *options) noteVolume(id, text string) error {
	log.Print(text)
	return appendResult(o.rowsFile, result{Row: volumeNotePrefix + id, Machine: text + "\n"})
}

func (o *options) closeVolumes() (err error) {
	for _, v := range o.volumes {
		err = errors.Join(err, v.Close())
	}
	return err
}

// peerAddress returns the address at which other brokers reach a listener.
func (c *cluster) peerAddress(listener string) (string, error) {
	if len(c.volumes) <= 1 {
		return listener, nil
	}
	return link.Start(c.ctx, listener, roundTrip)
}
