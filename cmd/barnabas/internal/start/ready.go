package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
)

// announce says what runs, then writes the ready file and tells systemd.
func (p *launcher) announce(log *logbook, all []started, settings *config.Settings, ready string, took time.Duration) error {
	s := all[0] // what holds for the disk and its promises holds for all
	durability := s.durability
	if !s.disk.Durable {
		durability = "none (memory)"
	}
	var addresses, metrics, recoveries []string
	for _, s := range all {
		addresses = append(addresses, s.addresses...)
		if len(s.addresses) == 0 { // it is a controller only
			addresses = append(addresses, s.meeting...)
		}
		if s.metrics != "" {
			metrics = append(metrics, s.metricsURL)
		}
		if !slices.Contains(recoveries, s.recovery) {
			recoveries = append(recoveries, s.recovery)
		}
		log.warnOfOpenDoors(s)
	}
	facts := [][2]string{
		{"listeners", strings.Join(addresses, ", ")},
		{"data", absolute(settings.Folder())},
		{"file system", s.disk.FileSystem},
		{"disk", s.disk.Backend + ", " + s.disk.Write},
		{"durability", durability},
		{"recovery", strings.Join(recoveries, "; ")},
	}
	if len(metrics) > 0 {
		facts = append(facts, [2]string{"metrics", strings.Join(metrics, ", ")})
	}
	log.fields(fmt.Sprintf("ready in %v", took.Round(100*time.Microsecond)), facts)
	log.ready = true
	if ready != "" {
		if err := writeReady(ready, addresses); err != nil {
			return err
		}
	}
	return notifyReady(p.environ)
}

// absolute returns the folder's path from the root on, by which others than this process find it.
func absolute(folder string) string {
	if path, err := filepath.Abs(folder); err == nil {
		return path
	}
	return folder
}

// removeReady takes away what an earlier start left, which would say that this one is ready.
func removeReady(path string) error {
	info, err := os.Lstat(path)
	if path == "" || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err == nil && info.IsDir() {
		return fmt.Errorf("the ready file %s is a folder; name a file", path)
	}
	if err = errors.Join(err, os.Remove(path)); err != nil {
		return fmt.Errorf("could not remove the ready file of an earlier start: %w", err)
	}
	return nil
}

// writeReady makes the file appear whole.
func writeReady(path string, addresses []string) error {
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return fmt.Errorf("could not write the ready file: %w", err)
	}
	_, err = file.WriteString(strings.Join(addresses, "\n") + "\n")
	err = errors.Join(err, file.Chmod(0o644), file.Close())
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		_ = os.Remove(file.Name())
		return fmt.Errorf("could not write the ready file: %w", err)
	}
	return nil
}
