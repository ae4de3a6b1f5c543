package core

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/controller"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/task"
)

// joinCluster takes part in the metadata quorum, and registers this broker with the controller: the one here, if this node leads, or another
// node's.
func (b *Broker) joinCluster(t *task.Task) error {
	var err error
	if b.bootstrapRecords, err = quorum.Bootstrap(t, b.directory); err != nil {
		return err
	}
	if err := b.resumeDiscovery(t); err != nil {
		return err
	}
	b.incarnation = controller.IncarnationID(b.directory.OpenCount(), b.incarnation)
	if b.quorum, err = quorum.Open(t, b.controllerEnv, b.directory, b.quorumOptions(), metadataListener{b}); err != nil {
		return err
	}
	b.options.Settings = b.options.Settings.WithVoterCount(b.quorum.VoterCount())
	b.config = b.options.Settings
	b.controller = controller.New(b.env.Random, controller.Options{
		NumPartitions:     int32(b.options.Settings.Int("num.partitions")),
		ReplicationFactor: int16(b.options.Settings.Int("default.replication.factor")),
		ValidateConfig:    b.options.Settings.ValidateTopicConfig,
		Config:            b.options.Settings,
		IsController: func(node int32) bool {
			return slices.ContainsFunc(b.quorum.Controllers(), func(v quorum.Voter) bool { return v.ID == node })
		},
	})
	if err := b.checkControllerListener(); err != nil {
		return err
	}
	b.serveNodes()
	switch {
	case b.quorum.IsObserver():
		b.env.Talk.Say("looking for the node that leads the metadata")
	case !b.quorum.IsSoleVoter():
		b.env.Talk.Say("looking for a majority of the voters")
	}
	b.startupBlocker = b.quorum.DescribeNoLeader
	if err := b.quorum.Join(t); err != nil {
		return err
	}
	b.startupBlocker = nil
	if !b.options.Settings.IsBroker() {
		return nil // a controller keeps no records, and is no broker to the others
	}
	if err := b.register(t); err != nil {
		return err
	}
	if kept := b.image.Kept.Idle(b.config.HasAuthorizer()); kept != "" {
		b.env.Talk.Say("the metadata say more than this version acts on; it is kept, and has no effect here: " + kept)
	}
	if n := b.image.Kept.ClientQuotas(); n > 0 {
		b.env.Talk.Say(fmt.Sprintf("clients have quotas: %d; see barnabas quota list", n))
	}
	// The registration is confirmed and replayed: from here on leadership counts (rule S6).
	b.directory.SetBrokerEpoch(b.epoch)
	b.replicas.DropStrays(&b.image)
	b.isRegistered = true
	b.applyImage()
	if err := b.unfence(t); err != nil {
		return err
	}
	b.env.Loop.Go("heartbeats", b.heartbeatLoop)
	return nil
}

// registrationRequest returns this broker's request. It names the previous broker epoch unless recovery
// found a sign of loss, and says whether the previous process shut down cleanly (rule S10).
func (b *Broker) registrationRequest() *protocol.BrokerRegistrationRequest {
	m := protocol.NewBrokerRegistrationRequest()
	m.BrokerId, m.IncarnationId, m.ClusterId = b.self, b.incarnation, b.directory.Identity.ClusterID
	m.LogDirs, m.Rack = []protocol.UUID{b.directory.Identity.Directory}, protocol.NullString{}
	if rack := b.options.Settings.String("broker.rack"); rack != "" { // an empty rack is one, to clients
		m.Rack = protocol.String(rack)
	}
	m.Features = supportedFeatures()
	if b.directory.NoLossDetected() {
		m.PreviousBrokerEpoch = b.directory.BrokerEpoch()
	}
	if m.Shutdown = metadata.ShutdownUnclean; b.directory.ClosedCleanly() {
		m.Shutdown = metadata.ShutdownClean
	}
	for i := range b.listeners {
		at, _ := b.listeners[i].endpoint(b.options.Host)
		m.Listeners = append(m.Listeners, protocol.BrokerRegistrationListener(at))
	}
	return m
}

// registerBackoff is how long to wait before asking again to be registered.
const registerBackoff = 200 * time.Millisecond

// register returns when this broker is registered and its image says so.
func (b *Broker) register(t *task.Task) error {
	m := b.registrationRequest()
	began, announced := b.env.Loop.Now(), false
	for {
		response := callController(t, controllerSender[*protocol.BrokerRegistrationRequest, *protocol.BrokerRegistrationResponse](b), m)
		switch code := response.ErrorCode; code {
		case protocol.ErrNone:
			b.epoch = response.BrokerEpoch
			return b.awaitImage(t, func() bool {
				me, ok := b.image.Brokers.Get(b.self)
				return ok && me.Incarnation == b.incarnation
			})
		case protocol.ErrNotController, protocol.ErrRequestTimedOut, protocol.ErrKafkaStorageError: // its disk is broken, and another one takes over
			began = b.env.Loop.Now()
		case protocol.ErrUnsupportedVersion:
			return errors.New("the cluster has features that this version does not know: see barnabas cluster feature list")
		case protocol.ErrDuplicateBrokerRegistration:
			if err := b.awaitDuplicate(b.env.Loop.Now().Sub(began), &announced); err != nil {
				return err
			}
		default:
			return fmt.Errorf("the controller does not register this broker: %w", code)
		}
		if err := b.backOff(t); err != nil {
			return err
		}
	}
}

// backOff waits a little before a start goes on. The start of a broker that is being stopped never does.
func (b *Broker) backOff(t *task.Task) error { return b.backOffFor(t, registerBackoff) }

func (b *Broker) backOffFor(t *task.Task, pause time.Duration) error {
	if b.stopped != nil {
		t.Sleep(task.Never)
	}
	t.Sleep(b.env.Loop.Now().Add(pause))
	return b.failure
}

// callController has the controller answer m, and waits for that.
func callController[Q, R protocol.Message](t *task.Task, send func(Q, func(R)), m Q) R {
	responded := task.NewPending[R](t.Loop())
	send(m, func(response R) { responded.Complete(response, nil) })
	response, _ := responded.Wait(t)
	return response
}

// sendHeartbeat sends a heartbeat to the controller.
func (b *Broker) sendHeartbeat(m *protocol.BrokerHeartbeatRequest, done func(*protocol.BrokerHeartbeatResponse)) {
	controllerSender[*protocol.BrokerHeartbeatRequest, *protocol.BrokerHeartbeatResponse](b)(m, done)
}

func (b *Broker) heartbeatRequest() *protocol.BrokerHeartbeatRequest {
	m := protocol.NewBrokerHeartbeatRequest()
	m.BrokerId, m.BrokerEpoch, m.CurrentMetadataOffset, m.OfflineLogDirs = b.self, b.epoch, int64(b.image.End)-1, b.offlineLogDirs()
	if m.LogSummaries = metadata.EncodeLogSummaries(b.replicas.TakeSummaries()); b.replicas.HasSummariesDue() {
		b.heartbeatNow.Raise()
	}
	return m
}

// unfence says that this broker is ready to lead, and returns when the controller has agreed and the image says so. It goes on saying it
// meanwhile: a broker that is silent is fenced again.
func (b *Broker) unfence(t *task.Task) error {
	isUnfenced := func() bool { me, ok := b.image.Brokers.Get(b.self); return ok && !me.Fenced }
	for {
		response := callController(t, b.sendHeartbeat, b.heartbeatRequest())
		if response.ErrorCode == protocol.ErrBrokerIdNotRegistered {
			return b.unregisteredError()
		}
		if response.ErrorCode == protocol.ErrNone && !response.IsFenced {
			if !isUnfenced() {
				changed := task.NewSignal(b.env.Loop)
				b.whenImage(isUnfenced, changed.Raise)
				changed.Wait(t, b.env.Loop.Now().Add(registerBackoff))
			}
			if isUnfenced() {
				return b.failure
			}
		}
		if err := b.backOff(t); err != nil {
			return err
		}
	}
}

// heartbeatLoop tells the controller again and again that this broker lives, and whether it has room. A broker that is the only voter tells it too,
// since others may lead its partitions.
func (b *Broker) heartbeatLoop(t *task.Task) {
	interval := b.options.Settings.Duration("broker.heartbeat.interval.ms")
	for b.heartbeatNow.Wait(t, b.env.Loop.Now().Add(interval)); b.stopped == nil && b.failure == nil; b.heartbeatNow.Wait(t, b.env.Loop.Now().Add(interval)) {
		response := callController(t, b.sendHeartbeat, b.heartbeatRequest())
		if response.ErrorCode == protocol.ErrBrokerIdNotRegistered {
			b.env.Talk.Fail(b.unregisteredError())
			return
		}
		if code := response.ErrorCode; code == protocol.ErrStaleBrokerEpoch {
			b.env.Talk.Fail(fmt.Errorf("another broker has registered with node.id=%d: %w", b.self, code))
			return
		}
	}
}

// controlledShutdownTimeout is how long a stop waits for the controller. When all nodes stop together, nobody is left to answer the last one.
const controlledShutdownTimeout = 3 * time.Second

// hasOtherLiveBrokers says whether there is another broker that could lead something.
func (b *Broker) hasOtherLiveBrokers() bool {
	for id, broker := range b.image.Brokers.All {
		if id != b.self && !broker.Fenced {
			return true
		}
	}
	return false
}

// controlledShutdownBackoff is how long to wait before asking again whether all others know who leads now.
const controlledShutdownBackoff = 10 * time.Millisecond

// controlledShutdown has the controller give this broker's partitions to others, and returns when these know it.
func (b *Broker) controlledShutdown(t *task.Task) {
	if b.options.SkipControlledShutdown || !b.isRegistered || b.failure != nil || !b.hasOtherLiveBrokers() {
		return
	}
	left, limit := false, b.env.Loop.Now().Add(controlledShutdownTimeout)
	for !left && b.env.Loop.Now() < limit && b.failure == nil {
		responded := task.NewSignal(b.env.Loop)
		m := b.heartbeatRequest()
		m.WantShutDown = true
		b.sendHeartbeat(m, func(response *protocol.BrokerHeartbeatResponse) {
			left = response.ErrorCode == protocol.ErrNone && response.ShouldShutDown
			responded.Raise()
		})
		if responded.Wait(t, limit); !left {
			t.Sleep(b.env.Loop.Now().Add(controlledShutdownBackoff))
		}
	}
}

// heartbeatOnPeerShutdown has a heartbeat sent at once while another broker waits for this one to know what the metadata say: it wants to stop.
func (b *Broker) heartbeatOnPeerShutdown() {
	for id, other := range b.image.Brokers.All {
		if other.Stopping && !other.Fenced && id != b.self {
			b.heartbeatNow.Raise()
			return
		}
	}
}

// brokerEpoch returns the broker epoch of a registered broker, or -1. This broker's is that of its present process, also while the image
// still shows the one before.
func (b *Broker) brokerEpoch(id int32) int64 {
	if id == b.self {
		return b.epoch
	}
	if broker, ok := b.image.Brokers.Get(id); ok {
		return broker.Epoch
	}
	return -1
}

// unregisteredError is why a running broker stops after an UnregisterBroker request has named it.
func (b *Broker) unregisteredError() error {
	return fmt.Errorf("broker %d was unregistered from the cluster; it registers again if it is restarted", b.self)
}
