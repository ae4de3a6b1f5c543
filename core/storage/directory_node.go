package storage

import (
	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/storage/internal/journal"
)

// nodeState is what a directory stores for the node as a whole.
//
// Invariant: every change to quorumState or brokerEpoch is journaled and synced, whatever the
// durability config (rules S9, S10).
type nodeState struct {
	quorumState []byte // the newest one, or nil
	brokerEpoch int64  // the newest one, or -1
	registered  bool   // this process has a broker epoch of its own

	pastDurability []Durability // the configs under which the recovered journal was written, in order (rule J17)
	bootFile       env.File     // records the boot ID for the current broker epoch, or nil
	sameBoot       bool         // the machine has not rebooted since the newest broker epoch began
	isCopy         bool         // LocationFile names another location
	isAdopted      bool         // this process has written LocationFile, or is about to
}

// QuorumState returns the newest quorum state that was passed to Vote, or nil.
func (d *Directory) QuorumState() []byte { return d.node.quorumState }

// Vote journals the complete quorum state, and calls done when it is durable (rules S9, J8).
func (d *Directory) Vote(state []byte, done func()) {
	d.node.quorumState = state
	d.appendControl(journal.Entry{Kind: journal.Vote, Flags: journal.FlagRequired, Body: state}, done)
}

// BrokerEpoch returns the newest journaled broker epoch, or -1.
func (d *Directory) BrokerEpoch() int64 { return d.node.brokerEpoch }

// SetBrokerEpoch journals the broker epoch of a confirmed registration (rule S10).
func (d *Directory) SetBrokerEpoch(epoch int64) {
	d.node.brokerEpoch, d.node.registered = epoch, true
	d.appendControl(journal.Entry{Kind: journal.BrokerEpoch, Flags: journal.FlagRequired, Base: epoch}, nil)
	d.startTask(ioclass.Commit, "note the machine's boot", d.writeBootFile)
}

func (d *Directory) appendControl(e journal.Entry, done func()) {
	if mutant.On(mutant.DurabilityUnjournaled) && e.Kind == journal.DurabilityMode && done == nil {
		return
	}
	d.journal.Append(e, nil, true)
	if done != nil {
		f := d.currentCommit()
		f.callbacks = append(f.callbacks, done)
	}
}
