package load

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"barnabas/core/record"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/plan"
)

const maxMembers = 1000

// Check returns an error if the plan has a load, and anything that cannot run beside it.
func Check(p *plan.Plan) error {
	if p.Load == nil {
		return nil
	}
	// The parser has the bounds of each field, which a plan that was built in Go has not passed yet.
	if _, err := plan.Parse(p.String()); err != nil {
		return err
	}
	configs, err := Configs(p)
	if err != nil {
		return err
	}
	brokers, factor := p.Brokers(), int(configs[0].Int(machine.ReplicationFactorConfig))
	if p.Apart {
		brokers -= p.Voters
	}
	switch {
	case len(p.Clients)+len(p.Workloads)+len(p.Scenarios)+len(p.Rounds)+len(p.Disasters)+len(p.Chances) > 0:
		return errors.New("a plan with a load cannot have client, workload, scenario, round, disaster or chance lines")
	case max(p.Load.From, p.Load.BacklogAt) >= p.Virtual:
		return fmt.Errorf("the load and its backlog reader must begin before the plan ends at %v", p.Virtual)
	case factor > brokers:
		return fmt.Errorf("%s=%d exceeds the number of brokers, %d", machine.ReplicationFactorConfig, factor, brokers)
	case configs[0].HasTieredStorage():
		return errors.New("a load cannot use tiered storage, because the speed of an object store is not modeled")
	}
	for _, f := range p.Faults {
		if f.When != "" || !isSupported(nemesis.Decode(f)) {
			return fmt.Errorf("fault %d: a load allows only the faults [crash power stop pause split limp throttle-disk], "+
				"without when or controller", f.ID)
		}
	}
	return cmp.Or(checkClients(p.Load), checkFaults(p))
}

// checkClients rejects what the real clients reject, and what is not modeled.
func checkClients(l *plan.Load) error {
	const maxIdempotentInFlight = 5
	c := clientsOf(l)
	switch {
	case c.IsIdempotent && (l.Acks != -1 || c.MaxInFlight > maxIdempotentInFlight):
		return fmt.Errorf("an idempotent producer needs acks=all, and at most %d requests in flight", maxIdempotentInFlight)
	case c.TransactionLength > 0 && c.Library == "librdkafka":
		return errors.New("the transactions of librdkafka are not modeled, because it uses the protocol from before KIP-890")
	case c.TransactionLength > 0 && !c.IsIdempotent:
		return errors.New("transactions need acks=all and an idempotent producer")
	case c.TransactionLength > transactionTimeout/2:
		return fmt.Errorf("a transaction may last at most %v", transactionTimeout/2)
	case c.BufferBytes > 0 && c.BufferBytes < max(c.BatchBytes, record.HeaderBytes+recordBytes(l)):
		return fmt.Errorf("the producer's buffer of %d bytes cannot hold one batch", c.BufferBytes)
	case c.DeliveryTimeout > 0 && c.DeliveryTimeout <= c.Linger:
		return errors.New("the delivery timeout must exceed the linger time")
	}
	m := l.Members
	switch {
	case m == nil:
	case l.Groups == 0 || l.Groups*m.Count > maxMembers:
		return fmt.Errorf("the groups must have 1 to %d members in all, but have %d", maxMembers, l.Groups*m.Count)
	case m.Heartbeat >= m.Session:
		return errors.New("the heartbeat interval must be below the session timeout")
	case m.Processing >= maxPollInterval/time.Duration(max(m.PollRecords, l.Records)):
		return fmt.Errorf("processing the %d records of one poll would exceed max.poll.interval.ms, which is %v",
			max(m.PollRecords, l.Records), maxPollInterval)
	}
	return nil
}

func checkFaults(p *plan.Plan) error {
	for _, f := range p.Load.Faults {
		targets := 0
		if f.Action == "destroy" {
			targets = p.Brokers()
		} else if p.Load.Members != nil {
			targets = p.Load.Members.Count
		}
		switch {
		case f.Target < 1 || f.Target > targets:
			return fmt.Errorf("load-fault: %s %d: the plan has %d such targets", f.Action, f.Target, targets)
		case f.At < p.Load.From || f.At >= p.Virtual:
			return fmt.Errorf("load-fault: %v is outside the load, from %v to %v", f.At, p.Load.From, p.Virtual)
		}
	}
	return nil
}
