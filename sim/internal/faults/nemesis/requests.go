package nemesis

import (
	"fmt"
	"strings"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
	"barnabas/net/fault"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/report/traffic"
)

// RequestFault injects faults into client requests, as a broker started with --faults does. All
// checkers stay active.
type RequestFault struct {
	Header
	Rule string // in the syntax of package fault
}

// Effect implements Fault.
func (f *RequestFault) Effect() Effect { return Effect{Disrupts: excuse.OtherFault} }

func (f *RequestFault) describe() (lane, text string) {
	return f.ofBroker("gets a request fault: %s", f.Rule)
}

func (f *RequestFault) inject(n *Nemesis, b *machine.Broker) {
	rule, err := fault.Parse(f.Rule)
	if err != nil {
		panic(err) // the plan was parsed or generated
	}
	b.RequestFaults.Add(rule)
	b.RecordCause(excuse.RequestFault, n.Now())
}

// requestFaultInjector wraps a broker's request faults and records each one that fires.
type requestFaultInjector struct {
	api.Faults
	cluster *machine.Cluster
	broker  *machine.Broker
}

// Draw returns the fault to inject into a request, or nil.
func (i requestFaultInjector) Draw(r *wire.Request, resources func(func(api.NamedResource))) *api.Fault {
	chosen := i.Faults.Draw(r, resources)
	if chosen == nil {
		return nil
	}
	b, now := i.broker, i.cluster.Now()
	i.cluster.CountFault("Command")
	i.cluster.TraceFault(b.Lane(), describeRequestFault(&r.Header, chosen))
	if chosen.Lost || chosen.LoseResponse {
		b.InjectedDisconnects, b.DisconnectedAt = b.InjectedDisconnects+1, now
	}
	until := now.Add(chosen.Delay + chosen.Throttle)
	b.RecordCause(excuse.RequestFault, until)
	if chosen.Error != protocol.ErrNone {
		b.RecordCause(excuse.InjectedError, now)
		if b.RejectedByFault == nil {
			b.RejectedByFault = make(map[*wire.Request]bool)
		}
		b.RejectedByFault[r] = true
	}
	if until > now {
		b.RecordCause(excuse.InjectedDelay, until)
	}
	return chosen
}

func describeRequestFault(h *protocol.RequestHeader, f *api.Fault) string {
	var effects []string
	add := func(applies bool, format string, arguments ...any) {
		if applies {
			effects = append(effects, fmt.Sprintf(format, arguments...))
		}
	}
	add(f.Delay > 0, "request delayed by %v", f.Delay)
	add(f.Lost, "request dropped")
	add(f.Error != protocol.ErrNone, "error %s", f.Error.Name())
	add(f.ResponseDelay > 0, "response delayed by %v", f.ResponseDelay)
	add(f.LoseResponse, "response dropped")
	add(f.Throttle > 0, "throttled for %v", f.Throttle)
	request, _ := protocol.APIByKey(h.RequestApiKey)
	return fmt.Sprintf("injects a fault into %s v%d #%d (client ID %s): %s",
		request.Name, h.RequestApiVersion, h.CorrelationId, traffic.Quote(h.ClientId.Value), strings.Join(effects, ", "))
}
