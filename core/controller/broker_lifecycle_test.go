package controller_test

import (
	"fmt"
	"slices"
	"testing"

	"barnabas/core/protocol"
)

// sendRegistration sends a BrokerRegistration for a broker with log directory dir, and returns the
// response.
func (r *harness) sendRegistration(id int32, process, dir byte, previous int64, isAlive bool) *protocol.BrokerRegistrationResponse {
	m := protocol.NewBrokerRegistrationRequest()
	m.BrokerId, m.IncarnationId, m.PreviousBrokerEpoch, m.LogDirs = id, protocol.UUID{process}, previous, []protocol.UUID{{1, 15: dir}}
	records, response := r.c.BrokerRegistration(m, r.end(), isAlive)
	r.append(records)
	return response
}

// A broker that may have lost records leaves every ISR, except where it is the last member.
func TestABrokerThatLostSomethingLeavesTheISR(t *testing.T) {
	for _, whole := range []bool{true, false} {
		r := newHarness(t, 3)
		r.create(assigned("t", []int32{1, 2, 3}))
		r.create(assigned("u", []int32{1}))
		previous := int64(-1)
		if whole {
			previous = r.c.Image().Brokers.At(1).Epoch
		}
		response := r.sendRegistration(1, 77, 1, previous, true)
		want := map[bool][]int32{true: {1, 2, 3}, false: {2, 3}}[whole]
		if p := r.partition("t", 0); response.ErrorCode != protocol.ErrNone || p.Leader != 2 || !slices.Equal(p.ISR, want) {
			t.Errorf("no known loss %t: got %v, t-0 is %+v", whole, response.ErrorCode, *p)
		}
		if p := r.partition("u", 0); p.Leader != -1 || !slices.Equal(p.ISR, []int32{1}) {
			t.Errorf("no known loss %t: the single-replica partition is %+v", whole, *p)
		}
		again := r.sendRegistration(1, 77, 1, previous, true)
		if again.BrokerEpoch != response.BrokerEpoch || r.c.Image().Brokers.At(1).Epoch != response.BrokerEpoch {
			t.Errorf("no known loss %t: a retry changed the broker epoch from %d to %d", whole, response.BrokerEpoch, again.BrokerEpoch)
		}
	}
}

func TestTwoBrokersWithOneIDAreDistinguished(t *testing.T) {
	r := newHarness(t, 2)
	if a := r.sendRegistration(1, 77, 9, -1, true); a.ErrorCode != protocol.ErrDuplicateBrokerRegistration {
		t.Errorf("another directory while the first broker is alive: got %v", a.ErrorCode)
	}
	if a := r.sendRegistration(1, 77, 9, -1, false); a.ErrorCode != protocol.ErrNone {
		t.Errorf("another directory after the first broker's session expired: got %v", a.ErrorCode)
	}
}

// heartbeat sends a heartbeat and describes the response. stops requests a controlled shutdown, and
// known says that the other brokers have seen the new leaders.
func (r *harness) heartbeat(id int32, epoch, offset int64, stops, known bool) string {
	m := protocol.NewBrokerHeartbeatRequest()
	m.BrokerId, m.BrokerEpoch, m.CurrentMetadataOffset, m.WantShutDown = id, epoch, offset, stops
	records, response := r.c.BrokerHeartbeat(m, func() bool { return known })
	r.append(records)
	return fmt.Sprintf("%d fenced %t stop %t", response.ErrorCode, response.IsFenced, response.ShouldShutDown)
}

func TestHeartbeats(t *testing.T) {
	r := newHarness(t, 3)
	r.create(assigned("t", []int32{1, 2, 3}))
	epoch, second := r.register(1), r.c.Image().Brokers.At(2).Epoch
	for _, c := range []struct {
		when, want  string
		id          int32
		epoch, end  int64
		stops, know bool
		leader      int32
	}{
		{"has not replayed its registration", "0 fenced true stop false", 1, epoch, epoch - 1, false, false, 2},
		{"has replayed its registration", "0 fenced false stop false", 1, epoch, epoch, false, false, 2},
		{"again", "0 fenced false stop false", 1, epoch, epoch, false, false, 2},
		{"epoch of its predecessor", "77 fenced true stop false", 1, epoch - 1, epoch, false, false, 2},
		{"unknown broker", "102 fenced true stop false", 7, epoch, epoch, false, false, 2},
		{"shutdown of a broker without leaderships", "0 fenced true stop true", 1, epoch, epoch, true, false, 2},
		{"resumes after the shutdown request", "0 fenced false stop false", 1, epoch, epoch, false, false, 2},
		{"shutdown of the leader moves its leaderships", "0 fenced false stop false", 2, second, second, true, false, 3},
		{"other brokers have not seen the new leader", "0 fenced false stop false", 2, second, second, true, false, 3},
		{"a delayed earlier heartbeat", "0 fenced false stop false", 2, second, second, false, false, 3},
		{"other brokers have seen the new leader", "0 fenced true stop true", 2, second, second, true, true, 3},
		{"a delayed heartbeat after the shutdown", "0 fenced true stop false", 2, second, second, false, false, 3},
	} {
		if got := r.heartbeat(c.id, c.epoch, c.end, c.stops, c.know); got != c.want {
			t.Errorf("%s: got %s, want %s", c.when, got, c.want)
		}
		if p := r.partition("t", 0); p.Leader != c.leader || p.IsInISR(2) != (c.leader == 2) {
			t.Errorf("%s: %+v", c.when, *p)
		}
	}
}

// An ISR change is accepted only from a leader with current epochs, and only for active replicas
// whose broker epoch is the one in which they caught up.
func TestAlterPartition(t *testing.T) {
	r := newHarness(t, 5)
	r.create(assigned("t", []int32{1, 2, 3, 5}))
	r.create(assigned("u", []int32{5}))
	topic := r.partition("t", 0).TopicID
	epoch := func(id int32) int64 { return r.c.Image().Brokers.At(id).Epoch }
	r.append(r.c.Fence(3))
	r.heartbeat(5, epoch(5), epoch(5), true, false)
	type row = protocol.AlterPartitionRequestPartitionData
	for _, c := range []struct {
		when   string
		change func(*protocol.AlterPartitionRequest, *row)
		want   protocol.Error
		isr    []int32
	}{
		{"fenced broker", func(_ *protocol.AlterPartitionRequest, p *row) {
			p.NewIsrWithEpochs = append(p.NewIsrWithEpochs, protocol.BrokerState{BrokerId: 3, BrokerEpoch: epoch(3)})
		}, protocol.ErrIneligibleReplica, []int32{1, 2}},
		{"stale broker epoch of a follower", func(_ *protocol.AlterPartitionRequest, p *row) { p.NewIsrWithEpochs[1].BrokerEpoch-- }, protocol.ErrIneligibleReplica, []int32{1, 2}},
		{"broker that is not a replica", func(_ *protocol.AlterPartitionRequest, p *row) {
			p.NewIsrWithEpochs[1] = protocol.BrokerState{BrokerId: 4, BrokerEpoch: epoch(4)}
		}, protocol.ErrInvalidRequest, []int32{1, 2}},
		{"without the leader", func(_ *protocol.AlterPartitionRequest, p *row) { p.NewIsrWithEpochs = p.NewIsrWithEpochs[1:] }, protocol.ErrInvalidRequest, []int32{1, 2}},
		{"request from a follower", func(m *protocol.AlterPartitionRequest, _ *row) { m.BrokerId, m.BrokerEpoch = 2, epoch(2) }, protocol.ErrInvalidRequest, []int32{1, 2}},
		{"older partition epoch", func(_ *protocol.AlterPartitionRequest, p *row) { p.PartitionEpoch-- }, protocol.ErrInvalidUpdateVersion, []int32{1, 2}},
		{"newer partition epoch", func(_ *protocol.AlterPartitionRequest, p *row) { p.PartitionEpoch++ }, protocol.ErrNotController, []int32{1, 2}},
		{"older leader epoch", func(_ *protocol.AlterPartitionRequest, p *row) { p.LeaderEpoch-- }, protocol.ErrFencedLeaderEpoch, []int32{1, 2}},
		{"an unknown partition", func(_ *protocol.AlterPartitionRequest, p *row) { p.PartitionIndex = 5 }, protocol.ErrUnknownTopicOrPartition, []int32{1, 2}},
		{"broker in controlled shutdown", func(_ *protocol.AlterPartitionRequest, p *row) {
			p.NewIsrWithEpochs = append(p.NewIsrWithEpochs, protocol.BrokerState{BrokerId: 5, BrokerEpoch: epoch(5)})
		}, protocol.ErrIneligibleReplica, []int32{1, 2}},
		{"duplicate replica", func(_ *protocol.AlterPartitionRequest, p *row) {
			p.NewIsrWithEpochs = append(p.NewIsrWithEpochs, p.NewIsrWithEpochs[1])
		}, protocol.ErrInvalidRequest, []int32{1, 2}},
		{"a fenced broker, and without the leader", func(_ *protocol.AlterPartitionRequest, p *row) {
			p.NewIsrWithEpochs = []protocol.BrokerState{{BrokerId: 3, BrokerEpoch: epoch(3)}}
		}, protocol.ErrInvalidRequest, []int32{1, 2}},
		{"recovering state for a recovered leader", func(_ *protocol.AlterPartitionRequest, p *row) {
			p.NewIsrWithEpochs, p.LeaderRecoveryState = p.NewIsrWithEpochs[:1], 1
		}, protocol.ErrInvalidRequest, []int32{1, 2}},
		{"stale broker epoch of the leader", func(m *protocol.AlterPartitionRequest, _ *row) { m.BrokerEpoch-- }, protocol.ErrStaleBrokerEpoch, []int32{1, 2}},
		{"unchanged ISR", func(*protocol.AlterPartitionRequest, *row) {}, protocol.ErrNone, []int32{1, 2}},
		{"shrink in the older version", func(_ *protocol.AlterPartitionRequest, p *row) {
			p.NewIsr, p.NewIsrWithEpochs = []int32{1}, nil
		}, protocol.ErrNone, []int32{1}},
		{"expand again", func(*protocol.AlterPartitionRequest, *row) {}, protocol.ErrNone, []int32{1, 2}},
		{"shrink", func(_ *protocol.AlterPartitionRequest, p *row) { p.NewIsrWithEpochs = p.NewIsrWithEpochs[:1] }, protocol.ErrNone, []int32{1}},
		{"expand again", func(*protocol.AlterPartitionRequest, *row) {}, protocol.ErrNone, []int32{1, 2}},
	} {
		p := r.partition("t", 0)
		m := &protocol.AlterPartitionRequest{BrokerId: 1, BrokerEpoch: epoch(1)}
		request := row{LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch}
		for id := range int32(2) {
			request.NewIsrWithEpochs = append(request.NewIsrWithEpochs, protocol.BrokerState{BrokerId: id + 1, BrokerEpoch: epoch(id + 1)})
		}
		c.change(m, &request)
		m.Topics = []protocol.AlterPartitionRequestTopicData{{TopicId: topic, Partitions: []row{request}}}
		records, response := r.c.AlterPartition(m)
		r.append(records)
		got := protocol.AlterPartitionResponsePartitionData{ErrorCode: response.ErrorCode}
		if len(response.Topics) > 0 {
			got = response.Topics[0].Partitions[0]
		}
		if now := r.partition("t", 0); got.ErrorCode != c.want || !slices.Equal(now.ISR, c.isr) || c.want == 0 && got.PartitionEpoch != now.PartitionEpoch {
			t.Errorf("%s: got %v, want %v; the partition is %+v", c.when, got.ErrorCode, c.want, *now)
		}
	}
}
