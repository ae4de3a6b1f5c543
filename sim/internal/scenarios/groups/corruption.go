package groups

import (
	"bytes"
	"fmt"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// corruptionSetup allows for the report of the flipped bit, which no fault of the simulator explains.
func corruptionSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1, AllowedViolations: []string{"FalseCorruption"}}.With(
		"offsets.topic.num.partitions", "1", "group.streams.initial.rebalance.delay.ms", "0")
}

// corruptCommit flips a bit in the only copy of an offset commit. The coordinator must lose that commit and no
// other. The batch may as well have had a later generation or epoch, so no group continues in its own.
func corruptCommit(r *scenario.Run) {
	const marker = "the metadata of the corrupt commit"
	r.MakeTopic(typedTopic, 1)
	members := joinAllTypes(r, 1)
	r.Sleep(shareStateDelay)
	victim, later := newTypedMember(r, classicType, "victim"), newTypedMember(r, classicType, "later")
	victim.commit(2)
	lost := victim.commitRequest(3)
	lost.Topics[0].Partitions[0].CommittedMetadata = protocol.String(marker)
	r.Expect(victim.send(lost, namedTopicsVersion))
	// The broker would restore the last block of the file from its checkpoint.
	padding := later.commitRequest(4)
	padding.Topics[0].Partitions[0].CommittedMetadata = protocol.String(strings.Repeat("p", 4096))
	r.Expect(later.send(padding, namedTopicsVersion))
	for _, m := range members {
		m.heartbeat()
	}

	r.Stop(1)
	r.Step("a bit flips in the log of the coordinator")
	for _, path := range r.Disk(1).Files() {
		content, _ := r.Disk(1).Bytes(path)
		if at := bytes.Index(content, []byte(marker)); at >= 0 && strings.HasSuffix(path, ".log") {
			r.Disk(1).Flip(path, int64(at))
		}
	}
	r.Start(1)
	victim.expectOffset(2)
	later.expectOffset(4)
	for _, m := range members {
		before := m.epoch
		if m.kind == classicType {
			m.heartbeat(protocol.ErrUnknownMemberId)
			m.join()
		}
		r.Within(scenario.RecoveryTimeout, func() string {
			if m.heartbeat(); m.epoch <= before {
				return fmt.Sprintf("the %s member has epoch %d, want more than %d", m.kind, m.epoch, before)
			}
			return ""
		})
		if m.kind != shareType {
			m.expectOffset(1)
			m.commit(5)
		}
	}
}
