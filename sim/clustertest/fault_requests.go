package clustertest

import (
	"slices"
	"strings"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
	"barnabas/net/fault"
)

// requestFaults combines the request faults that apply on a broker. The first one that matches a
// request wins.
type requestFaults struct{ broker *Broker }

// Any reports whether the broker must disable fetch sessions, so that a fault can match any
// partition.
func (f requestFaults) Any() bool {
	c, id := f.broker.cluster, int32(f.broker.id)
	return c.faults.Of(id).Any() || f.broker.faults.Of(id).Any() ||
		slices.ContainsFunc(c.instances, func(i *Instance) bool { return i.faults.Of(id).Any() }) ||
		slices.ContainsFunc(c.nemesis.rules, func(r *activeRule) bool { return r.disablesSessions() && r.set.Of(id).Any() })
}

// Draw returns the fault to inject into a request, or nil.
func (f requestFaults) Draw(r *wire.Request, resources func(func(api.NamedResource))) *api.Fault {
	c := f.broker.cluster
	if r.Header.ClientId.Value == checkClientID || c.drainHost.Load() != nil {
		return nil
	}
	var sender *Instance
	h := c.hostOf(r)
	if h != nil {
		sender = h.instance
		request, _ := protocol.APIByKey(r.Header.RequestApiKey)
		if triggered := c.triggerFault(h, window{before: request.Name}); triggered != nil {
			return triggered.droppedRequest()
		}
		if held := c.heldHeartbeat(h, request.Name); held != nil {
			return held
		}
	}
	for _, rule := range c.nemesis.rules {
		if !rule.appliesTo(sender) {
			continue
		}
		if drawn := rule.set.Of(int32(f.broker.id)).Draw(r, resources); drawn != nil {
			if sender != nil {
				h.history.faults = append(h.history.faults, faultStep{rule.Fault, c.elapsed()})
			}
			return drawn
		}
	}
	sets := make([]*fault.Set, 0, 3)
	if sender != nil {
		sets = append(sets, &sender.faults)
	}
	for _, set := range append(sets, &c.faults, &f.broker.faults) {
		if drawn := set.Of(int32(f.broker.id)).Draw(r, resources); drawn != nil {
			return drawn
		}
	}
	return nil
}

// hostOf returns the host that sent a request, or nil if it cannot be an instance's.
func (c *Cluster) hostOf(r *wire.Request) *clientHost {
	if len(c.instances) == 0 {
		return nil
	}
	name, _, _ := strings.Cut(r.RemoteAddress(), ":")
	return c.hostsByName[name]
}

// activeRule is a request fault of the nemesis.
type activeRule struct {
	Fault
	set      fault.Set
	instance *Instance // nil for all clients or all instances
}

// appliesTo takes nil for a client that is no instance.
func (r *activeRule) appliesTo(sender *Instance) bool {
	return r.Instance == "" || sender != nil && (r.instance == nil || r.instance == sender)
}

// disablesSessions reports whether fetch sessions are off while the rule can fire. They are off for
// every rule without a duration.
func (r *activeRule) disablesSessions() bool {
	return r.For == 0 || strings.Contains(r.Action, "topic=")
}
