// Package viewtest builds the state of a cluster without running a simulation.
package viewtest

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// Now is the time of the state that New returns.
const Now = task.Instant(time.Minute)

// New returns a healthy cluster without processes, and its only partition. Nodes 1 to 3 are the voters.
// Brokers 4 to 6 have the replicas, and 6 leads. configs are pairs of a name and a value.
func New(t *testing.T, configs ...string) (*view.State, *metadata.Partition) {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	s := &view.State{
		Plan: &plan.Plan{Voters: 3, Apart: true, Disks: make([]simdisk.Profile, 6)},
		Now:  func() task.Instant { return Now }, Image: &metadata.Image{End: 100},
	}
	for pair := range slices.Chunk(configs, 2) {
		s.Plan.Set(pair[0], pair[1])
	}
	parsed, _, err := config.Parse(planinfo.ConfigPairs(s.Plan))
	must(err)
	for id := int32(1); id <= 6; id++ {
		b := &view.Broker{ID: id, Config: parsed, Up: true, Formatted: true, DirectoryID: protocol.UUID{byte(id)}, Disk: new(simdisk.Machine)}
		b.Alive = func() bool { return b.Up }
		s.Brokers = append(s.Brokers, b)
		if id <= 3 {
			s.VoterSet = append(s.VoterSet, raft.Voter{ID: id, Directory: b.DirectoryID})
		} else {
			s.Image.Brokers.Set(id, &metadata.Broker{ID: id, Epoch: 10})
		}
	}
	p := &metadata.Partition{Topic: "orders", TopicID: protocol.UUID{9}, Replicas: []int32{4, 5, 6}, ISR: []int32{4, 5, 6}, Leader: 6}
	must(s.Image.Apply(protocol.Record{Message: &protocol.TopicRecord{Name: p.Topic, TopicId: p.TopicID}}, 20))
	s.Image.Topic(p.TopicID).Partitions.Set(0, p)
	return s, p
}
