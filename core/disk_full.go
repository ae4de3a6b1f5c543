package core

import (
	"fmt"

	"barnabas/core/protocol"
)

// A broker without room on its disk tells the controller so with its heartbeats, and others lead its partitions then
// (core/controller/disk_full.go). It counts as full until its disk has had room for as long as a session lasts. Room that is gone again at once
// would otherwise move leadership back and forth.

// onDiskFull is told that something found no room on the disk.
func (b *Broker) onDiskFull() {
	isNew := b.env.Loop.Now() >= b.fullUntil
	b.fullUntil = b.env.Loop.Now().Add(b.sessions.timeout())
	if isNew {
		b.heartbeatNow.Raise()
	}
}

// isDiskFull says whether this broker has no room for records, or had none until lately.
func (b *Broker) isDiskFull() bool {
	if b.directory.IsFull() {
		b.onDiskFull()
	}
	return b.env.Loop.Now() < b.fullUntil
}

// offlineLogDirs returns what a heartbeat says of the data folder. One that is offline for good ends the process, so what is listed is full.
func (b *Broker) offlineLogDirs() []protocol.UUID {
	if !b.isDiskFull() {
		return nil
	}
	return []protocol.UUID{b.directory.Identity.Directory}
}

// onDiskStatus has others lead a broker's partitions when its disk is full. Where all others were full, one that has room again leads.
func (s *brokerSessions) onDiskStatus(id int32, full bool) {
	b := s.broker
	if !b.controller.SetDiskFull(id, full) {
		return
	}
	led, records := b.controller.LeaderCount(id), b.controller.MoveLeadersOffFullDisks()
	switch left := led - len(records); {
	case !full:
		b.env.Talk.Say(fmt.Sprintf("broker %d has room on its disk again, and may lead", id))
	case left == 0:
		b.env.Talk.Say(fmt.Sprintf("the disk of broker %d is full: others lead its %d partitions now", id, led))
	default:
		b.env.Talk.Say(fmt.Sprintf("the disk of broker %d is full: others lead %d of its partitions now; it goes on leading %d, of which no replica in sync has room",
			id, len(records), left))
	}
	b.appendRecords(records, func(error) {})
}
