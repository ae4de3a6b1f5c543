package nemesis

import (
	"fmt"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simstore"
)

// StoreFault affects the requests of a broker to the object store, or those of all brokers.
//
// The store holds the only copy of evicted records, so no fault harms an object at rest (rule O3). The
// fault needs no budget: a replica that waits for the store is outside the ISR, on which the budgets of
// disk faults depend.
type StoreFault struct {
	Header
	For     time.Duration
	Variant string        `plan:"Subkind"` // one of plan.StoreFaults
	OneIn   uint64        `plan:"Number"`
	Delay   time.Duration // as in simstore.Rule
}

// Effect implements Fault.
func (f *StoreFault) Effect() Effect { return Effect{Needs: ObjectStore} }

// OnRequests returns what the fault does to a request.
func (f *StoreFault) OnRequests() simstore.Effect {
	encoded := Encode(f)
	return encoded.StoreEffect()
}

func (f *StoreFault) describe() (lane, text string) {
	who := "all brokers"
	if f.Broker != 0 {
		who = fmt.Sprintf("broker %d", f.Broker)
	}
	return "", fmt.Sprintf("the object store has the fault %s for %v, in one of %d requests of %s", f.Variant, f.For, f.OneIn, who)
}

func (f *StoreFault) inject(n *Nemesis, _ *machine.Broker) {
	n.World.Store.Inject(simstore.Rule{
		Effect: f.OnRequests(), Broker: f.Broker, Until: n.Now().Add(f.For + 1), OneIn: f.OneIn, Delay: f.Delay,
	})
}

// TieringChange is a client that changes a topic's tiered storage configs.
type TieringChange struct {
	Header
	Topic  string
	Change string `plan:"Subkind"` // one of plan.TierChanges
}

// Effect implements Fault.
func (f *TieringChange) Effect() Effect { return Effect{Needs: ObjectStore} }

func (f *TieringChange) describe() (lane, text string) {
	return "", fmt.Sprintf("tiering change of topic %s: %s", f.Topic, f.Change)
}

func (f *TieringChange) inject(n *Nemesis, _ *machine.Broker) {
	n.Helper(machine.TieringAdminID, 13).ChangeTiering(f.Topic, f.Change, task.Instant(n.Plan.Virtual))
}
