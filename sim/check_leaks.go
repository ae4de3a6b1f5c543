package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// At the end of a run all clients disconnect. Whatever brokers still retain must be justified by
// the metadata or by a configured retention time. A leak does no immediate harm, so no other
// checker would find it.

// leakTimeout is how long a broker may take to release unneeded resources. It exceeds the timeout
// of requests to the controller. Files whose deletion is delayed for longer by a config are exempt.
const leakTimeout = 45 * time.Second

// checkLeaks kills all clients and checks that the brokers release their resources.
func (s *simulation) checkLeaks() {
	s.causes.Count("KeptForNobody", !s.shouldStop() && !s.hasCorruption())
	if s.shouldStop() || s.hasCorruption() {
		return
	}
	for _, host := range s.clientHosts {
		if host.Node.Alive() {
			host.Crash(false)
		}
	}
	for deadline := s.kernel.Now().Add(leakTimeout); !s.shouldStop(); {
		s.runUntil(s.kernel.Now().Add(100 * time.Millisecond))
		reason := s.findLeak()
		if reason == "" {
			return
		}
		if s.kernel.Now() >= deadline {
			s.reportInternalViolation("KeptForNobody", fmt.Sprintf("%v after the last client disconnected: %s", leakTimeout, reason))
			return
		}
	}
}

// findLeak describes a resource that a broker retains needlessly, or returns "".
func (s *simulation) findLeak() string {
	for _, b := range s.brokers {
		if b.process == nil || b.process.Directory() == nil {
			continue
		}
		if n := b.process.Abandoned(); n > 0 {
			return fmt.Sprintf("broker %d still has %d requests in progress for closed connections", b.id, n)
		}
		if n := b.process.UnsentBytes(); n != 0 {
			return fmt.Sprintf("broker %d still counts %d bytes toward queued.max.response.bytes", b.id, n)
		}
		if reason := b.findMemoryLeak(); reason != "" {
			return fmt.Sprintf("broker %d, %s", b.id, reason)
		}
		if _, frames := s.network.HeldResources(b.node); frames > 0 {
			return fmt.Sprintf("broker %d has not released the memory of %d frames of closed connections", b.id, frames)
		}
		for _, file := range b.disk.HeldResources().Removed {
			if !slices.Contains(b.diskFaults.removedFiles, file) { // the broker cannot know of those
				return fmt.Sprintf("broker %d keeps the deleted file %s open, so its disk space is not freed", b.id, file)
			}
		}
		if name := b.findOrphanDir(); name != "" {
			return fmt.Sprintf("broker %d has files of %s, but is not a replica of it", b.id, name)
		}
	}
	return ""
}

// findOrphanDir returns a partition directory that the metadata does not assign to this broker, or
// "". Directories that await deletion have the suffix -delete and are exempt.
func (b *broker) findOrphanDir() string {
	needed := make(map[string]bool)
	for _, t := range b.process.Image().Topics.All {
		for id, p := range t.Partitions.All {
			if slices.Contains(p.Replicas, b.id) {
				needed[fmt.Sprintf("%s-%d", p.Topic, id)] = true
			}
		}
	}
	for _, path := range b.disk.Files() {
		dir, _, isIn := strings.Cut(strings.TrimPrefix(path, dataDir+"/"), "/")
		if isIn && dir != "__cluster_metadata-0" && !strings.HasSuffix(dir, "-delete") && !needed[dir] &&
			!b.isLegalStray(dir) && !b.isStrayByDamage(dir) {
			return dir
		}
	}
	return ""
}
