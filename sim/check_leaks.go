package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// At the end all clients go. What brokers still keep then must have a reason: the metadata, or a time for which they say that they keep it.
// Nothing that is kept for nobody does harm at once, so no other judge sees it.

// stockTime is how long a broker may take to give up what nobody needs any more: longer than it waits for an answer of the controller. Files that
// wait for their end longer than that, as settings may say, have a reason.
const stockTime = 45 * time.Second

// takeStock ends all clients, and judges what is kept.
func (w *world) takeStock() {
	if w.over() || w.damaged() {
		return
	}
	for _, host := range w.clientHosts {
		if host.Node.Alive() {
			host.Crash(false)
		}
	}
	for deadline := w.kernel.Now().Add(stockTime); !w.over(); {
		w.runUntil(w.kernel.Now().Add(100 * time.Millisecond))
		why := w.kept()
		if why == "" {
			return
		}
		if w.kernel.Now() >= deadline {
			w.judge("KeptForNobody", fmt.Sprintf("%v after the last client was gone, %s", stockTime, why))
			return
		}
	}
}

// kept says what a broker keeps for nobody, or nothing.
func (w *world) kept() string {
	for _, b := range w.brokers {
		if b.process == nil || b.process.Directory() == nil {
			continue
		}
		if n := b.process.Abandoned(); n > 0 {
			return fmt.Sprintf("broker %d still has %d requests in progress whose connections are closed", b.id, n)
		}
		if why := b.keptInMemory(); why != "" {
			return fmt.Sprintf("broker %d, %s", b.id, why)
		}
		if _, frames := w.network.Held(b.node); frames > 0 {
			return fmt.Sprintf("broker %d has not given back the memory of %d messages whose connections are closed", b.id, frames)
		}
		if removed := b.machine.Held().Removed; len(removed) > 0 {
			return fmt.Sprintf("broker %d has %s open, which is removed, so the disk does not get its room back", b.id, removed[0])
		}
		if name := b.unneededFolder(); name != "" {
			return fmt.Sprintf("broker %d has files of %s, which it is no replica of", b.id, name)
		}
	}
	return ""
}

// unneededFolder returns a folder of a partition that the metadata do not give to this broker, or "". One that waits for its end has another name.
func (b *broker) unneededFolder() string {
	var needed []string
	for _, t := range b.process.Image().Topics.All {
		for id, p := range t.Partitions.All {
			if slices.Contains(p.Replicas, b.id) {
				needed = append(needed, fmt.Sprintf("%s-%d", p.Topic, id))
			}
		}
	}
	for _, path := range b.machine.Files() {
		folder, _, isIn := strings.Cut(strings.TrimPrefix(path, dataFolder+"/"), "/")
		if isIn && folder != "__cluster_metadata-0" && !strings.HasSuffix(folder, "-delete") && !slices.Contains(needed, folder) {
			return folder
		}
	}
	return ""
}
