//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"barnabas/cmd/perf/internal/link"
	"barnabas/cmd/perf/internal/volume"
	"barnabas/fuzz/harness"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

const volumeBytes = 640 << 20

// cluster has a process and a volume for each node of a plan. Every connection passes a delayed link.
type cluster struct {
	ctx       context.Context // ends when a node fails
	cancel    context.CancelCauseFunc
	plan      *plan.Plan
	dir       string
	nodes     harness.Cluster
	volumes   []*volume.Volume
	cutLinks  []context.CancelFunc // by node
	voters    []string
	brokers   []int32
	addresses []string // of the brokers
	startedAt time.Time
}

func newCluster(ctx context.Context, p *plan.Plan) *cluster {
	c := &cluster{plan: p}
	c.ctx, c.cancel = context.WithCancelCause(ctx)
	return c
}

func (c *cluster) start(binary, parent string, limits simdisk.Limits) (err error) {
	c.dir, err = os.MkdirTemp(parent, "fidelity-")
	if err != nil {
		return err
	}
	addresses, err := harness.Addresses(2 * c.plan.Brokers())
	if err != nil {
		return err
	}
	for i := range c.plan.Brokers() {
		v, err := volume.MountWith(c.ctx, c.dir, volumeBytes, volume.Limits(limits))
		if err != nil {
			return err
		}
		name := filepath.Join(c.dir, fmt.Sprint(i+1))
		node := &harness.Broker{
			Options: harness.Options{Name: fmt.Sprint("node ", i+1), LogFile: name + ".log", ReadyFile: name + ".ready", Fail: c.cancel},
			ID:      int32(i + 1), Command: []string{binary, "start", "--data", filepath.Join(v.Dir, "data")},
		}
		c.volumes, c.nodes = append(c.volumes, v), append(c.nodes, node)
		if err := c.connect(node, addresses[2*i], addresses[2*i+1]); err != nil {
			return err
		}
	}
	for _, node := range c.nodes {
		node.Set("controller.quorum.voters=" + strings.Join(c.voters, ","))
		for _, s := range c.plan.Settings {
			node.Set(s.Name + "=" + s.Value)
		}
		if zones := c.plan.Load.Zones; zones > 1 { // all links still have the local round-trip time
			node.Set(fmt.Sprint("broker.rack=zone-", int(node.ID-1)%zones+1))
		}
	}
	c.startedAt = time.Now()
	return c.nodes.Start(c.ctx, time.Minute)
}

// connect gives a node its roles, and a listener and a link for each.
func (c *cluster) connect(node *harness.Broker, brokerAddress, controllerAddress string) error {
	ctx, cut := context.WithCancel(c.ctx)
	c.cutLinks = append(c.cutLinks, cut)
	var roles, listeners, advertised []string
	var failures error
	listen := func(role, listener, address string) string {
		delayed, err := link.Start(ctx, address, c.plan.Load.LocalRoundTrip)
		roles, failures = append(roles, role), errors.Join(failures, err)
		listeners, advertised = append(listeners, listener+"://"+address), append(advertised, listener+"://"+delayed)
		return delayed
	}
	if c.plan.IsBroker(int(node.ID)) {
		c.brokers, c.addresses = append(c.brokers, node.ID), append(c.addresses, listen("broker", "PLAINTEXT", brokerAddress))
	}
	if c.plan.IsVoter(int(node.ID)) {
		c.voters = append(c.voters, fmt.Sprintf("%d@%s", node.ID, listen("controller", "CONTROLLER", controllerAddress)))
	}
	node.Set(fmt.Sprint("node.id=", node.ID), "process.roles="+strings.Join(roles, ","), "controller.listener.names=CONTROLLER",
		"listeners="+strings.Join(listeners, ","), "advertised.listeners="+strings.Join(advertised, ","))
	return failures
}

// injectFaults returns after the plan's last fault. zero is the plan's time 0.
func (c *cluster) injectFaults(zero time.Time) {
	for _, f := range c.plan.Faults {
		if harness.Sleep(c.ctx, time.Until(zero.Add(f.At))) != nil {
			return
		}
		switch {
		case f.Kind == plan.ThrottleDisk && f.For == 0: // the volumes
		case f.Kind == plan.Crash && f.At+f.Down >= c.plan.Virtual:
			c.cutLinks[f.Broker-1]() // a link would accept the dials that the machine refuses
			c.nodes[f.Broker-1].Kill()
		case f.Kind == plan.Pause:
			c.nodes[f.Broker-1].Signal(syscall.SIGSTOP)
			_ = harness.Sleep(c.ctx, f.For)
			c.nodes[f.Broker-1].Signal(syscall.SIGCONT)
		default:
			c.cancel(fmt.Errorf("fault %d (%v) has no real counterpart", f.ID, f.Kind))
		}
	}
}

func (c *cluster) close() (err error) {
	c.nodes.Kill()
	c.cancel(nil)
	for _, v := range c.volumes {
		// Removing the files drops their dirty pages, which the slow volume would have to write.
		err = errors.Join(err, os.RemoveAll(filepath.Join(v.Dir, "data")), v.Close())
	}
	return errors.Join(err, os.RemoveAll(c.dir))
}
