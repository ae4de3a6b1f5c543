//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"

	"barnabas/fuzz/harness"
)

// broker is a node across its restarts.
type broker struct {
	*harness.Broker
	dataDir        string
	metricsAddress string // set for a single broker
}

// createBrokers starts a new cluster of n brokers.
func (r *run) createBrokers(n int, configs ...string) {
	r.step("first start", func() (err error) {
		r.cluster, err = harness.NewCluster(r.binary, r.dir, n, r.fail, slices.Concat(configs, r.configs)...)
		for _, node := range r.cluster {
			r.brokers = append(r.brokers, &broker{Broker: node, dataDir: node.DataDir})
		}
		if err != nil || n > 1 {
			return err
		}
		b := r.brokers[0]
		addresses, err := harness.Addresses(1)
		if err == nil {
			b.metricsAddress, b.Command = addresses[0], append(b.Command, "--metrics-listen", addresses[0])
		}
		return err
	}, r.start)
}

// start starts the brokers that are stopped, and waits until all are ready.
func (r *run) start() error { return r.cluster.Start(r.ctx, r.timeout) }

func (r *run) kill() error {
	r.cluster.Kill()
	return context.Cause(r.ctx)
}

// terminate stops the only broker cleanly.
func (r *run) terminate() error { return r.brokers[0].Stop(r.ctx, syscall.SIGTERM, r.timeout) }

// removeBrokers kills the brokers and deletes their files.
func (r *run) removeBrokers() {
	if err := r.kill(); !errors.Is(r.err, err) {
		r.err = errors.Join(r.err, err)
	}
	for _, b := range r.brokers {
		if r.err != nil {
			fmt.Fprintf(os.Stderr, "== log of %s\n%s\n", b.Name, b.LogTail())
		}
		r.err = errors.Join(r.err, os.RemoveAll(b.DataDir), os.RemoveAll(b.LogFile))
	}
	r.cluster, r.brokers = nil, nil
}
