package clustertest

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/net/fault"
)

// faultTarget is a cluster as Fail's words see it. They are Fail's of one broker, or of the cluster.
type faultTarget struct {
	cluster *Cluster
	broker  *Broker // nil: the words name it
}

// Do has something happen to a broker. It is called from the goroutine of the test.
func (w faultTarget) Do(d *fault.BrokerFault) error {
	if d.Verb == fault.Move || d.Verb == fault.Rebalance {
		return errors.New("simulated brokers can't do that yet; Stop moves what a broker leads")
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
	if err == nil && d.Verb == fault.Back {
		w.cluster.await("the brokers do not come back", w.cluster.unreadyReason)
	}
	return err
}

// selectBrokers returns the brokers that it happens to.
func (w faultTarget) selectBrokers(d *fault.BrokerFault) ([]*Broker, error) {
	all := w.cluster.brokers
	if w.broker != nil {
		all = []*Broker{w.broker}
	}
	ids := make([]int32, len(all))
	for i, b := range all {
		ids[i] = int32(b.id)
	}
	ids, err := d.Among(ids)
	return slices.DeleteFunc(slices.Clone(all), func(b *Broker) bool { return !slices.Contains(ids, int32(b.id)) }), err
}

// inject has it happen to the broker, between two steps of the world.
func (b *Broker) inject(d *fault.BrokerFault) error {
	if b.process == nil && d.Verb != fault.Back {
		return fmt.Errorf("broker %d does not run", b.id)
	}
	b.logf("meets %s", d.Text)
	switch d.Verb {
	case fault.SlowDisk, fault.FullDisk, fault.FailingDisk:
		b.injectedDiskFault = d // which the disk tells when it takes effect
	default:
		d.Took()
	}
	switch d.Verb {
	case fault.Kill:
		b.crash(false)
	case fault.Pause:
		b.pause()
	case fault.Cut:
		b.setPartitioned(true)
	case fault.SlowDisk:
		b.slowDisk(d.Delay)
	case fault.FullDisk:
		b.host.Disk.Fill(task.Never, 0)
	case fault.FailingDisk:
		b.failDisk()
	case fault.Back:
		b.heal()
	}
	return nil
}

// heal ends all that is wrong with the broker and its machine.
func (b *Broker) heal() {
	b.setPartitioned(false)
	b.resume()
	b.repairDisk()
}

// slowDisk has a sync take so long, and everything else longer by as much.
func (b *Broker) slowDisk(sync time.Duration) {
	d := b.host.Disk
	d.SlowDown(task.Never, int64(sync/d.Profile().Sync))
}
