package core

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/controller"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/task"
)

// joinCluster joins the metadata quorum and, if this node is a broker, registers it with the active
// controller and waits until it is unfenced.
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
	b.config = b.options.Settings
	var factor int16
	if b.config.IsExplicit("default.replication.factor") {
		factor = int16(b.config.Int("default.replication.factor"))
	}
	if mutant.On(mutant.DefaultReplicasIgnored) {
		factor = 1
	}
	b.controller = controller.New(b.env.Random, controller.Options{
		NumPartitions:     int32(b.options.Settings.Int("num.partitions")),
		ReplicationFactor: factor,
		ValidateConfig:    b.options.Settings.ValidateTopicConfig,
		Config:            b.options.Settings,
		Variant:           b.options.ControllerVariant,
		OnComparison:      b.options.OnLogComparison,
		IsCaseInsensitive: b.env.Disk.Describe().IsCaseInsensitive,
		IsController: func(node int32) bool {
			return slices.ContainsFunc(b.quorum.Controllers(), func(v quorum.Voter) bool { return v.ID == node })
		},
	})
	b.updateReplicationDefaults()
	if err := b.checkControllerListener(); err != nil {
		return b.abortStart(t, err)
	}
	b.serveNodes()
	switch {
	case b.quorum.IsObserver():
		event.BrokerAwaitingController.Logf(b.env.Log, "looking for the active controller")
	case !b.quorum.IsSoleVoter():
		event.BrokerAwaitingVoters.Logf(b.env.Log, "looking for a majority of the voters")
	}
	b.startupBlocker = b.quorum.DescribeNoLeader
	if err := b.quorum.Join(t); err != nil {
		return err
	}
	b.startupBlocker, b.hasCaughtUp = nil, true
	followsAsController := !b.options.Settings.IsBroker() && !b.quorum.IsLeader()
	if followsAsController || !b.directory.IsCopy() {
		b.directory.AdoptLocation() // the copy of a broker is admitted by its registration (rule S64)
	}
	if err := b.checkSoleVoterListener(); err != nil {
		return b.abortStart(t, err)
	}
	// The registration and the record of this run replace the evidence of the previous run, so a
	// rejected start must not get that far.
	sparedAt, err := b.checkEvidence(t)
	if err != nil {
		return b.abortStart(t, err)
	}
	b.recordRun(t, sparedAt)
	if b.failure != nil {
		return b.failure
	}
	if !b.options.Settings.IsBroker() {
		return nil // a dedicated controller hosts no partitions and does not register
	}
	if err := b.register(t); err != nil {
		return err
	}
	if kept := b.image.Auxiliary.Idle(b.config.HasAuthorizer(), b.config.DelegationTokenKey() != ""); kept != "" {
		event.BrokerMetadataNotApplied.Logf(b.env.Log,
			"the metadata contains state that this release preserves but does not apply: %s", kept)
	}
	b.warnTieredTopics()
	b.warnCordonIgnored()
	if n := b.image.Auxiliary.ClientQuotas(); n > 0 {
		event.BrokerQuotasConfigured.Logf(b.env.Log, "client quotas configured: %d; see barnabas quota list", n)
	}
	// The registration is committed and replayed, so leadership may now be applied (rule S6).
	b.directory.SetBrokerEpoch(b.epoch)
	b.directory.AdoptLocation()
	b.replicas.DropStrays(&b.image)
	b.isRegistered = true
	b.applyImage()
	if err := b.unfence(t); err != nil {
		return err
	}
	b.env.Loop.Go("heartbeats", b.heartbeatLoop)
	return nil
}

// registrationRequest builds this broker's registration. It includes the previous broker epoch
// unless recovery found signs of data loss, and says whether the previous process shut down cleanly
// (rule S10).
func (b *Broker) registrationRequest() *protocol.BrokerRegistrationRequest {
	m := protocol.NewBrokerRegistrationRequest()
	m.BrokerId, m.IncarnationId, m.ClusterId = b.self, b.incarnation, b.directory.Identity.ClusterID
	m.LogDirs, m.Rack = []protocol.UUID{b.directory.Identity.Directory}, protocol.NullString{}
	if rack := b.options.Settings.String("broker.rack"); rack != "" { // clients would treat an empty string as a rack
		m.Rack = protocol.String(rack)
	}
	if mutant.On(mutant.RackNotRegistered) {
		m.Rack = protocol.NullString{}
	}
	m.Features = slices.Concat(supportedFeatures(), b.replicationConfigs(), b.protectionFeatures(), b.copyFeatures())
	if b.directory.NoLossDetected() {
		m.PreviousBrokerEpoch = b.directory.BrokerEpoch()
	}
	if m.Shutdown = metadata.ShutdownUnclean; b.directory.ClosedCleanly() {
		m.Shutdown = metadata.ShutdownClean
	}
	if mutant.On(mutant.CrashReportedClean) && b.directory.NoLossDetected() {
		m.Shutdown = metadata.ShutdownClean
	}
	for i := range b.listeners {
		at, _ := b.listeners[i].endpoint(b.options.Host)
		m.Listeners = append(m.Listeners, protocol.BrokerRegistrationListener(at))
	}
	return m
}

// registerBackoff is the delay between registration attempts.
const registerBackoff = 200 * time.Millisecond

// register returns when this broker is registered and its image contains the registration.
func (b *Broker) register(t *task.Task) error {
	m := b.registrationRequest()
	began, announced := b.env.Loop.Now(), false
	isInImage := func() bool {
		me, ok := b.image.Brokers.Get(b.self)
		return ok && me.Incarnation == b.incarnation
	}
	for {
		response := callController(t, controllerSender[*protocol.BrokerRegistrationRequest, *protocol.BrokerRegistrationResponse](b), m)
		switch code := response.ErrorCode; code {
		case protocol.ErrNone:
			b.epoch = response.BrokerEpoch
			// The epoch is the offset of the registration. A later record may have removed or replaced
			// the registration before this task resumes, and the broker then registers again.
			err := b.awaitImage(t, func() bool { return isInImage() || int64(b.image.End) > b.epoch })
			if err != nil || isInImage() {
				return err
			}
			began = b.env.Loop.Now()
		case protocol.ErrUnsupportedVersion:
			return errors.New("the cluster has feature levels that this release does not support: see barnabas " +
				"cluster feature list")
		case protocol.ErrDuplicateBrokerRegistration:
			if err := b.awaitDuplicate(b.env.Loop.Now().Sub(began), &announced); err != nil {
				return err
			}
		default:
			if !code.Retriable() { // even after a storage error, another controller takes over
				return fmt.Errorf("the controller rejected this broker's registration: %w", code)
			}
			began = b.env.Loop.Now()
		}
		if err := b.backOff(t); err != nil {
			return err
		}
	}
}

// backOff pauses the startup before a retry. It never returns if the broker is being stopped.
func (b *Broker) backOff(t *task.Task) error { return b.backOffFor(t, registerBackoff) }

func (b *Broker) backOffFor(t *task.Task, pause time.Duration) error {
	if b.stopped != nil {
		t.Sleep(task.Never)
	}
	t.Sleep(b.env.Loop.Now().Add(pause))
	return b.failure
}

// callController sends m to the controller and waits for the response.
func callController[Q, R protocol.Message](t *task.Task, send func(Q, func(R)), m Q) R {
	responded := task.NewPending[R](t.Loop())
	send(m, func(response R) { responded.Complete(response, nil) })
	response, _ := responded.Wait(t)
	return response
}

func (b *Broker) sendHeartbeat(m *protocol.BrokerHeartbeatRequest, done func(*protocol.BrokerHeartbeatResponse)) {
	sentAt := b.env.Loop.Now()
	send := controllerSender[*protocol.BrokerHeartbeatRequest, *protocol.BrokerHeartbeatResponse](b)
	send(m, func(response *protocol.BrokerHeartbeatResponse) {
		if response.ErrorCode == protocol.ErrNone {
			b.health.onHeartbeat(sentAt, m, response)
			if missed := response.MissedDeletions; missed != nil {
				b.replicas.ApplyMissedDeletions(missed.LogSummaries)
			}
		}
		done(response)
	})
}

func (b *Broker) heartbeatRequest() *protocol.BrokerHeartbeatRequest {
	m := protocol.NewBrokerHeartbeatRequest()
	m.BrokerId, m.BrokerEpoch, m.CurrentMetadataOffset = b.self, b.epoch, int64(b.image.End)-1
	m.Release, m.CordonedLogDirs = heartbeatRelease, b.cordonedLogDirs()
	m.CorruptReplicas = metadata.EncodeCorruptReplicas(b.replicas.CorruptReplicas())
	b.health.report(m)
	summaries := b.replicas.TakeSummaries()
	m.LogSummaries, m.LogRanks = metadata.EncodeLogSummaries(summaries), metadata.EncodeLogRanks(summaries)
	m.AppliesDeletions = len(summaries) > 0 // a controller of release 0.9 reads it
	b.tier.Report(m)
	if b.replicas.HasSummariesDue() {
		b.heartbeatNow.Raise()
	}
	return m
}

// unfence returns when the controller has unfenced this broker and the image shows it. It keeps
// sending heartbeats while it waits, because the broker would otherwise be fenced again.
func (b *Broker) unfence(t *task.Task) error {
	isUnfenced := func() bool { me, ok := b.image.Brokers.Get(b.self); return ok && !me.Fenced }
	for {
		response := callController(t, b.sendHeartbeat, b.heartbeatRequest())
		if _, isRegistered := b.image.Brokers.Get(b.self); !isRegistered {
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

// heartbeatLoop sends periodic heartbeats, which also report its health. A broker that is the only
// voter sends them too, because other brokers may take over its partitions.
//
// Only the metadata proves that this broker was unregistered. A controller that has started on a
// wrong directory may respond that it does not know the broker.
func (b *Broker) heartbeatLoop(t *task.Task) {
	interval := b.options.Settings.Duration("broker.heartbeat.interval.ms")
	for b.heartbeatNow.Wait(t, b.env.Loop.Now().Add(interval)); b.stopped == nil && b.failure == nil; b.heartbeatNow.Wait(t, b.env.Loop.Now().Add(interval)) {
		response := callController(t, b.sendHeartbeat, b.heartbeatRequest())
		if response.ErrorCode == protocol.ErrBrokerIdNotRegistered && b.quorum.IsSoleVoter() { // its own controller's response
			b.env.Fail(b.unregisteredError())
			return
		}
		if code := response.ErrorCode; code == protocol.ErrStaleBrokerEpoch {
			b.env.Fail(fmt.Errorf("another broker has registered with node.id=%d: %w", b.self, code))
			return
		}
	}
}

// controlledShutdownTimeout bounds the wait for the controller. When all nodes stop together, the
// last ones have no controller left.
const controlledShutdownTimeout = 3 * time.Second

// hasOtherLiveBrokers reports whether any other broker is unfenced.
func (b *Broker) hasOtherLiveBrokers() bool {
	for id, broker := range b.image.Brokers.All {
		if id != b.self && !broker.Fenced {
			return true
		}
	}
	return false
}

// controlledShutdownBackoff is the delay between heartbeats during a controlled shutdown.
const controlledShutdownBackoff = 10 * time.Millisecond

// EnableControlledShutdown overrides Options.SkipControlledShutdown, for a broker that stops while
// the others keep running. Call it before Stop.
func (b *Broker) EnableControlledShutdown() { b.options.SkipControlledShutdown = false }

// controlledShutdown asks the controller to move this broker's leaderships, and returns when the
// other brokers have applied the change or the timeout has passed.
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

// heartbeatOnPeerShutdown sends a heartbeat immediately while another broker is in controlled
// shutdown, because that broker waits for this one to confirm the new leaders.
func (b *Broker) heartbeatOnPeerShutdown() {
	for id, other := range b.image.Brokers.All {
		if other.Stopping && !other.Fenced && id != b.self {
			b.heartbeatNow.Raise()
			return
		}
	}
}

// brokerEpoch returns the epoch of a registered broker, or -1. For this broker it is the epoch of
// the current process, even while the image still shows the previous one.
func (b *Broker) brokerEpoch(id int32) int64 {
	if id == b.self {
		return b.epoch
	}
	if broker, ok := b.image.Brokers.Get(id); ok {
		return broker.Epoch
	}
	return -1
}

// unregisteredError is the error with which a running broker stops after UnregisterBroker has
// removed it.
func (b *Broker) unregisteredError() error {
	return fmt.Errorf("broker %d was unregistered from the cluster; it registers again if it is restarted", b.self)
}
