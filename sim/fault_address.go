package sim

import (
	"fmt"
	"strings"

	"barnabas/core/config"
	"barnabas/sim/plan"
	"barnabas/sim/simworld"
)

// A broker may restart at another address, as a rescheduled container does. In a plan with that
// fault, brokers reach each other through a listener of their own, whose port changes. Clients and
// the metadata quorum keep their addresses, as they do behind a load balancer or a DNS name.

// The inter-broker listener of a plan with plan.Readdress, and its first port.
const (
	internalListener = "INTERNAL"
	internalPort     = 9100
)

// withInternalListener adds the inter-broker listener to a broker's cluster configs, if the plan
// changes addresses.
func withInternalListener(p *plan.Plan, id int, pairs []config.Pair) []config.Pair {
	if !p.Has(plan.Readdress, 0) {
		return pairs
	}
	for i := range pairs {
		switch pairs[i].Name {
		case "listeners":
			if p.Keeps(id) {
				pairs[i].Value += fmt.Sprintf(",%s://%s:%d", internalListener, simworld.HostName(id), internalPort)
			}
		case "listener.security.protocol.map":
			pairs[i].Value += "," + internalListener + ":PLAINTEXT"
		}
	}
	return append(pairs, config.Pair{Name: "inter.broker.listener.name", Value: internalListener, Origin: pairs[0].Origin})
}

// readdress injects plan.Readdress. If the fault budget keeps the broker running, the address
// changes at its next restart.
func (c *cluster) readdress(b *broker, f *plan.Fault) {
	b.addressChanges++
	c.sim.countFault("Readdress")
	if f.Flag {
		c.sim.stop(b, &plan.Fault{ID: f.ID, Down: f.Down})
	} else {
		c.sim.crashDuringIO(b, false, 0, f.Down)
	}
}

// clusterListeners returns the listeners of the next process of a broker in a cluster.
func (b *broker) clusterListeners() []config.Listener {
	all := b.Config.Listeners()
	port := strings.NewReplacer(fmt.Sprint(":", internalPort), fmt.Sprint(":", internalPort+b.addressChanges))
	for i := range all {
		all[i].Address, all[i].Advertised = port.Replace(all[i].Address), port.Replace(all[i].Advertised)
	}
	return all
}
