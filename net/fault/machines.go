package fault

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// Machines holds the machines of all brokers in one process. It implements Target.
type Machines struct {
	mu  sync.Mutex
	all map[int32]*Machine
}

// Of returns a broker's machine, creating it if necessary.
func (a *Machines) Of(broker int32) *Machine {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.all == nil {
		a.all = make(map[int32]*Machine)
	}
	if a.all[broker] == nil {
		a.all[broker] = &Machine{}
	}
	return a.all[broker]
}

// ids returns the sorted broker IDs.
func (a *Machines) ids() (all []int32) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id := range a.all {
		all = append(all, id)
	}
	slices.Sort(all)
	return all
}

// Active returns, for each broker, what is wrong with it now: any of "down", "paused", "isolated",
// "disk full", "disk failing" and "disk slow".
func (a *Machines) Active() map[int32][]string {
	all := make(map[int32][]string)
	for _, id := range a.ids() {
		all[id] = a.Of(id).active()
	}
	return all
}

// SelectBrokers returns the brokers that the fault targets.
func (a *Machines) SelectBrokers(d *BrokerFault) ([]int32, error) { return d.SelectBrokers(a.ids()) }

// SelectBrokers returns which of the given brokers the fault targets.
func (d *BrokerFault) SelectBrokers(ids []int32) ([]int32, error) {
	switch {
	case d.Broker >= 0 && !slices.Contains(ids, d.Broker):
		return nil, fmt.Errorf("broker %d does not exist; %s", d.Broker, formatIDs(ids))
	case d.Broker >= 0:
		return []int32{d.Broker}, nil
	case d.Action != Heal && len(ids) != 1:
		return nil, fmt.Errorf("specify a broker, such as broker=%d; %s", ids[0], formatIDs(ids))
	}
	return ids, nil
}

// Do injects a broker fault.
func (a *Machines) Do(d *BrokerFault) error {
	if d.Action == Move || d.Action == Rebalance {
		return a.changeLeadership(d)
	}
	ids, err := a.SelectBrokers(d)
	if err != nil {
		return err
	}
	failed := make([]error, len(ids))
	var group sync.WaitGroup
	for i, id := range ids { // concurrently, because one broker's startup may wait for the others
		group.Go(func() { failed[i] = a.Of(id).inject(d) })
	}
	group.Wait()
	return errors.Join(failed...)
}

func formatIDs(ids []int32) string {
	if len(ids) == 1 {
		return fmt.Sprintf("the only broker is %d", ids[0])
	}
	return "the brokers are " + strings.Trim(fmt.Sprint(ids), "[]")
}
