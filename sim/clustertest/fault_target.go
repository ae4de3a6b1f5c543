package clustertest

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/net/fault"
	"barnabas/sim/simdisk"
)

// faultTarget applies the broker faults of Broker.Fail and Cluster.Fail.
type faultTarget struct {
	cluster *Cluster
	broker  *Broker // nil if the rule names the broker
}

// Do applies a broker fault. It is called from the test's goroutine.
func (w faultTarget) Do(d *fault.BrokerFault) error {
	if d.Action == fault.Move || d.Action == fault.Rebalance {
		return errors.New("simulated brokers do not support this action yet; Stop moves a broker's leaderships")
	}
	named, err := w.selectBrokers(d)
	if err != nil {
		return err
	}
	w.cluster.driver.do(func() {
		for _, b := range named {
			if err = errors.Join(err, b.inject(d)); err == nil && d.For > 0 {
				k := w.cluster.world.Kernel
				k.At(k.Now().Add(d.For), b.heal)
			}
		}
	})
	if err == nil && d.Action == fault.Heal {
		w.cluster.await("the brokers did not restart", w.cluster.unreadyReason)
	}
	return err
}

// selectBrokers returns the brokers that the fault targets.
func (w faultTarget) selectBrokers(d *fault.BrokerFault) ([]*Broker, error) {
	all := w.cluster.brokers
	if w.broker != nil {
		all = []*Broker{w.broker}
	}
	ids := make([]int32, len(all))
	for i, b := range all {
		ids[i] = int32(b.id)
	}
	ids, err := d.SelectBrokers(ids)
	return slices.DeleteFunc(slices.Clone(all), func(b *Broker) bool { return !slices.Contains(ids, int32(b.id)) }), err
}

// inject applies the fault to the broker. It runs between simulation steps.
func (b *Broker) inject(d *fault.BrokerFault) error {
	if b.process == nil && d.Action != fault.Heal {
		return fmt.Errorf("broker %d: %w", b.id, fault.ErrNotRunning)
	}
	b.cluster.logFault(b.lane(), d.Text)
	switch d.Action {
	case fault.SlowDisk, fault.FullDisk, fault.FailingDisk:
		b.injectedDiskFault = d // counted when the disk reports that it took effect
	default:
		d.MarkApplied()
	}
	switch d.Action {
	case fault.Kill:
		b.crash(false)
	case fault.Stop:
		b.stop()
	case fault.Pause:
		b.pause()
	case fault.Isolate:
		b.setPartitioned(true)
	case fault.SlowDisk:
		b.slowDisk(d.Delay)
	case fault.FullDisk:
		b.host.Disk.Fill(task.Never, 0)
	case fault.FailingDisk:
		b.failDisk()
	case fault.Heal:
		b.heal()
	}
	return nil
}

// heal ends all faults of the broker and its machine.
func (b *Broker) heal() {
	b.setPartitioned(false)
	b.resume()
	b.repairDisk()
}

// slowDisk makes a sync take the given time, and slows other operations by the same factor.
func (b *Broker) slowDisk(sync time.Duration) {
	d := b.host.Disk
	d.SlowDown(task.Never, int64(sync/d.Profile().Sync))
}

// restartWhenStopped restarts the broker if it is down, or after a shutdown in progress.
func (b *Broker) restartWhenStopped() {
	switch {
	case b.stopping != nil:
		b.stopping.restart = true
	case b.process == nil:
		b.start()
	}
}

func (b *Broker) failDisk() {
	b.host.Disk.Inject(simdisk.Rule{Effect: simdisk.FailBefore, Fault: "FailDisk"})
}

// repairDisk ends the disk's faults, and restarts the broker if it has exited.
func (b *Broker) repairDisk() {
	b.host.Disk.EndFaults()
	b.injectedDiskFault = nil
	b.restartWhenStopped()
}
