package start

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/core/event"
)

// announceReady logs the startup summary, writes the ready file and notifies systemd.
func (p *launcher) announceReady(log *logger, all []BrokerInfo, settings *config.Settings, f startFlags, elapsed time.Duration) error {
	s := all[0] // all brokers share the disk and the durability config
	durability := s.durability
	switch {
	case f.dev:
		durability = "none (--dev)"
	case !s.disk.Durable:
		durability = "none (memory)"
	}
	var addresses, metrics, recoveries []string
	for _, s := range all {
		addresses = append(addresses, s.Addresses...)
		if len(s.Addresses) == 0 { // a controller-only node
			addresses = append(addresses, s.controllerAddresses...)
		}
		if s.MetricsAddress != "" {
			metrics = append(metrics, s.metricsURL)
		}
		if !slices.Contains(recoveries, s.recovery) {
			recoveries = append(recoveries, s.recovery)
		}
		log.warnUnauthenticated(s)
	}
	fields := [][2]string{
		{"listeners", strings.Join(addresses, ", ")},
		{"data", AbsPath(settings.DataDir())},
		{"file system", s.disk.FileSystem},
		{"disk", s.disk.Backend + ", " + s.disk.Write},
		{"durability", durability},
		{"recovery", strings.Join(recoveries, "; ")},
	}
	if budget := settings.Long("memory.max.bytes"); budget > 0 {
		fields = append(fields, [2]string{"memory", fmt.Sprintf("%d MiB (memory.max.bytes)", budget>>20)})
	}
	if runtime.GOOS != "linux" && !f.dev {
		fields = append(fields, [2]string{"platform", runtime.GOOS + ": for development only; use Linux in production"})
	}
	if len(metrics) > 0 {
		fields = append(fields, [2]string{"metrics", strings.Join(metrics, ", ")})
	}
	registryURL, err := f.registry.start(p.Program, log, settings, all)
	if err != nil {
		return err
	}
	if registryURL != "" {
		fields = append(fields, [2]string{"registry", registryURL})
	}
	page, err := f.console.start(p.Program, log, f.dev, settings, all, f.registry.server)
	if err != nil {
		return err
	}
	if page != nil {
		fields = append(fields, [2]string{"console", page.URL})
		if page.TokenFile != "" {
			fields = append(fields, [2]string{"token file", page.TokenFile})
		}
	}
	event.ProcessReady.Logf(log.summaryWith(fields), "ready in %v", elapsed.Round(100*time.Microsecond))
	log.ready = true
	if f.kafkaEnv { // Testcontainers and scripts search the log for one of these phrases
		event.ProcessKafkaReady.Logf(log.summary, "Kafka's ready messages: Transitioning from RECOVERY to RUNNING; "+
			"Kafka Server started; [KafkaServer id=%d] started (kafka.server.KafkaServer)", settings.Int("node.id"))
	}
	p.logQueue.flush(readyFlushTimeout) // scripts read the summary as soon as they learn of readiness
	if f.readyFile != "" {
		if err := writeReadyFile(f.readyFile, addresses); err != nil {
			return err
		}
	}
	if f.attached {
		if err := f.registry.whenReady(log, func() error { return p.printAddresses(addresses, registryURL) }); err != nil {
			return err
		}
	}
	return notifySystemd(p.Environ)
}

// localAddresses returns the address at which this process reaches a listener of each broker.
func localAddresses(brokers []BrokerInfo, listener int) (addresses []string) {
	for _, b := range brokers {
		address := b.Addresses[listener]
		if host, port, _ := net.SplitHostPort(address); host == "" || net.ParseIP(host).IsUnspecified() {
			address = net.JoinHostPort("localhost", port)
		}
		addresses = append(addresses, address)
	}
	return addresses
}

// AbsPath returns dir as an absolute path, or unchanged if that fails.
func AbsPath(dir string) string {
	if path, err := filepath.Abs(dir); err == nil {
		return path
	}
	return dir
}

// removeReadyFile removes the ready file of an earlier start, which would signal readiness too
// early.
func removeReadyFile(path string) error {
	info, err := os.Lstat(path)
	if path == "" || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err == nil && info.IsDir() {
		return fmt.Errorf("the ready file %s is a directory; specify a file", path)
	}
	if err == nil && !info.Mode().IsRegular() { // such as /dev/null or /dev/stdout
		return fmt.Errorf("the ready file %s is not a regular file, and would be replaced; specify another", path)
	}
	if err = errors.Join(err, os.Remove(path)); err != nil {
		return fmt.Errorf("could not remove the stale ready file: %w", err)
	}
	return nil
}

// writeReadyFile writes the ready file atomically.
func writeReadyFile(path string, addresses []string) error {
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
