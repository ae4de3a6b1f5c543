package core

import (
	"fmt"

	"barnabas/core/protocol"
)

// A broker without room on its disk tells the controller so with its heartbeats, and others lead its partitions then
// (core/controller/room.go). It counts as full until its disk has had room for as long as a session lasts. Room that is gone again at once
// would otherwise move leadership back and forth.

// noteFull is told that something found no room on the disk.
func (b *Broker) noteFull() {
	isNew := b.env.Loop.Now() >= b.fullUntil
	b.fullUntil = b.env.Loop.Now().Add(b.sessions.length())
	if isNew {
		b.beatSoon.Raise()
	}
}

// isFull says whether this broker has no room for records, or had none until lately.
func (b *Broker) isFull() bool {
	if b.directory.IsFull() {
		b.noteFull()
	}
	return b.env.Loop.Now() < b.fullUntil
}

// offlineFolders returns what a heartbeat says of the data folder. One that is offline for good ends the process, so what is listed is full.
func (b *Broker) offlineFolders() []protocol.UUID {
	if !b.isFull() {
		return nil
	}
	return []protocol.UUID{b.directory.Identity.Directory}
}

// heardOfRoom has others lead a broker's partitions when its disk is full. Where all others were full, one that has room again leads.
func (s *sessions) heardOfRoom(id int32, full bool) {
	b := s.broker
	if !b.controller.SetFull(id, full) {
		return
	}
	led, records := b.controller.Leads(id), b.controller.GiveWay()
	switch left := led - len(records); {
	case !full:
		b.env.Talk.Say(fmt.Sprintf("broker %d has room on its disk again, and may lead", id))
	case left == 0:
		b.env.Talk.Say(fmt.Sprintf("the disk of broker %d is full: others lead its %d partitions now", id, led))
	default:
		b.env.Talk.Say(fmt.Sprintf("the disk of broker %d is full: others lead %d of its partitions now; it goes on leading %d, of which no replica in sync has room",
			id, len(records), left))
	}
	b.append(records, func(error) {})
}
