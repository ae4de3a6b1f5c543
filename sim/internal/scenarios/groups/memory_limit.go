package groups

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

const stateLimitConfig = "client.state.max.bytes"

func memoryLimitSetup(d *scenario.Draws) scenario.Setup {
	return scenario.OneOrThree(d).With(stateLimitConfig, "67108864", "group.streams.initial.rebalance.delay.ms", "0")
}

// memoryLimit lowers client.state.max.bytes below what is in use. New clients are then rejected and leave no
// state, while the existing ones continue.
func memoryLimit(r *scenario.Run) {
	r.MakeTopic(typedTopic, 1)
	members := joinAllTypes(r, 1)
	ops.NewProducer(r, "existing")
	r.Sleep(shareStateDelay)

	r.Set(scenario.BrokerSettings, "", stateLimitConfig, "1")
	expectNewClients(r, protocol.ErrPolicyViolation)
	for _, m := range members {
		if m.heartbeat(); m.kind != shareType {
			m.commit(2)
			m.expectOffset(2)
		}
	}
	ops.InitTransactions(r, "existing", time.Minute)
	r.Set(scenario.BrokerSettings, "", stateLimitConfig, "")
	if len(r.Brokers()) > 1 {
		limitFollower(r)
	}
	expectNewClients(r, protocol.ErrNone)
}

func expectNewClients(r *scenario.Run, want protocol.Error) {
	for _, kind := range groupTypes() {
		newTypedMember(r, kind, "new-"+kind).join(want)
	}
	admin := newTypedMember(r, classicType, "new-offsets")
	admin.expectOffset(-1)
	admin.commit(1, want)
	r.Step("initialize a new transactional ID")
	r.Expect(scenario.CallCoordinator[protocol.Message](r, scenario.TransactionCoordinator, "new", protocoltest.InitProducerID("new", time.Minute), scenario.Latest), want)
}

// limitFollower lowers the limit of one broker. The coordinators that it follows must reject new groups too,
// because it may replace them.
func limitFollower(r *scenario.Run) {
	const offsetsTopic = "__consumer_offsets"
	var follower int32
	for _, id := range r.Brokers() {
		if id != r.Leader(offsetsTopic, 0) && id != r.Leader(offsetsTopic, 1) {
			follower = id
		}
	}
	attempts := 0
	awaitCode := func(want protocol.Error) {
		r.Within(scenario.RecoveryTimeout, func() string {
			attempts++
			m := newTypedMember(r, classicType, fmt.Sprint("attempt-", attempts))
			if got := scenario.Code(m.send(m.commitRequest(1), namedTopicsVersion)); got != want {
				return fmt.Sprintf("first commit of a group: got %v, want %v", got, want)
			}
			return ""
		})
	}
	r.Step("limit follower %d", follower)
	r.Set(scenario.BrokerSettings, fmt.Sprint(follower), stateLimitConfig, "1")
	awaitCode(protocol.ErrPolicyViolation)
	r.Set(scenario.BrokerSettings, fmt.Sprint(follower), stateLimitConfig, "")
	awaitCode(protocol.ErrNone)
	r.Sleep(3 * time.Second) // until the other coordinators have heard of it too
}
