package replicas

import (
	"time"

	"barnabas/core/controller"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// dialControllerListener returns a new connection to the controller listener of a voter.
func dialControllerListener(r *scenario.Run, voter int32) *scenario.Conn {
	return r.Connect(voter, scenario.Identity{UsesControllerListener: true})
}

func clusterID(r *scenario.Run) string {
	return r.Process(r.Controller()).Directory().Identity.ClusterID
}

// fakeBroker replaces a broker whose process was killed. The scenario sends requests in its name.
type fakeBroker struct {
	r           *scenario.Run
	id          int32
	epoch       int64  // broker epoch of its registration
	incarnation uint64 // counts its simulated restarts
	disk        diskID
	rack        string
	conn        *scenario.Conn // to the controller
}

// startFakeBrokers kills the given brokers and registers a fake broker for each.
func startFakeBrokers(r *scenario.Run, ids ...int32) (all []*fakeBroker) {
	for _, id := range ids {
		r.Crash(id, false)
	}
	r.Settle()
	for _, id := range ids {
		s := &fakeBroker{r: r, id: id, disk: 1, rack: scenario.Pick(r, "east", "west", "west")}
		s.register(-1)
		r.Expect(s.send(s.heartbeat()))
		all = append(all, s)
	}
	r.AwaitMetadata()
	return all
}

// send sends a request to the controller and waits until its effects are committed, because a
// heartbeat response may arrive before that.
func (s *fakeBroker) send(request protocol.Message) protocol.Message {
	if to := s.r.Controller(); s.conn == nil || s.conn.Broker != to {
		s.conn = dialControllerListener(s.r, to)
	}
	response := scenario.Call[protocol.Message](s.conn, request, scenario.Latest)
	s.r.Within(scenario.RecoveryTimeout, func() string {
		if s.r.Image().End < s.r.Process(s.conn.Broker).Quorum().End() {
			return "the controller has not committed its appended records"
		}
		return ""
	})
	return response
}

// registration returns the registration request of the current incarnation. previous is the broker
// epoch that it shut down cleanly in, or -1.
func (s *fakeBroker) registration(previous int64) *protocol.BrokerRegistrationRequest {
	m := protocol.NewBrokerRegistrationRequest()
	m.BrokerId, m.ClusterId, m.PreviousBrokerEpoch, m.Rack = s.id, clusterID(s.r), previous, protocol.String(s.rack)
	m.IncarnationId, m.LogDirs = controller.IncarnationID(s.incarnation, protocol.UUID{15: byte(s.id)}), s.logDirs()
	for _, at := range s.r.Image().Brokers.At(s.id).EndPoints {
		m.Listeners = append(m.Listeners, protocol.BrokerRegistrationListener(at))
	}
	return m
}

func (s *fakeBroker) logDirs() []protocol.UUID { return []protocol.UUID{{1, byte(s.id), byte(s.disk)}} }

// register registers a new incarnation and expects success.
func (s *fakeBroker) register(previous int64) {
	s.incarnation++
	response := s.send(s.registration(previous)).(*protocol.BrokerRegistrationResponse)
	if s.r.Expect(response); response.BrokerEpoch <= s.epoch {
		s.r.Wrong("broker %d had epoch %d, but its next incarnation got epoch %d", s.id, s.epoch, response.BrokerEpoch)
	}
	s.epoch = response.BrokerEpoch
}

// heartbeat returns the heartbeat of a broker that has caught up with the metadata and wants to be
// unfenced.
func (s *fakeBroker) heartbeat() *protocol.BrokerHeartbeatRequest {
	m := protocol.NewBrokerHeartbeatRequest()
	m.BrokerId, m.BrokerEpoch, m.CurrentMetadataOffset = s.id, s.epoch, int64(s.r.Image().End)-1
	m.Release = 10
	return m
}

// setFenced asks the controller to fence or unfence the broker.
func (s *fakeBroker) setFenced(fenced bool) {
	m := s.heartbeat()
	m.WantFence = fenced
	s.r.Expect(s.send(m))
	s.r.AwaitMetadata()
}

// createTopic creates a topic on fake brokers. Run.MakeTopicOn would wait for their processes to
// serve it.
func createTopic(r *scenario.Run, name string, replicas [][]int32) {
	r.Expect(scenario.CallController[protocol.Message](r, protocoltest.CreateAssignedTopic(name, replicas), scenario.Latest))
}

// The election types of ElectLeaders.
const (
	preferredElection int8 = iota
	uncleanElection
)

// elect requests an election for partition 0 of a topic and expects success.
func elect(r *scenario.Run, topic string, kind int8) {
	r.Expect(scenario.CallController[protocol.Message](r, protocoltest.ElectLeader(kind, topic, 0, time.Minute), scenario.Latest))
}
