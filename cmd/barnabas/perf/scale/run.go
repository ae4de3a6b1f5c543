//go:build linux

package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// run is a measurement at one size. After the first error, steps and results are skipped.
type run struct {
	*options
	table   *table
	brokers []*broker
	err     error
}

// cost is what a step took, summed over the brokers.
type cost struct {
	usage
	elapsed time.Duration
}

// step runs the actions in order.
func (r *run) step(name string, actions ...func() error) cost {
	before, began := r.usage(), time.Now()
	for _, action := range actions {
		if r.err != nil {
			break
		}
		if err := action(); err != nil {
			r.err = fmt.Errorf("%s: %w", name, err)
		}
	}
	return cost{r.usage().minus(before), time.Since(began)}
}

func (r *run) report(name string, value float64) {
	if r.err == nil {
		r.table.add(name, value)
	}
}

func (r *run) reportTimes(name string, c cost) {
	r.report(name+": s", c.elapsed.Seconds())
	r.report(name+": CPU s", c.cpu.Seconds())
}

// reportMemory reports the largest broker. Resident memory includes mapped files.
func (r *run) reportMemory(name string) {
	var peak, anonymous int64
	for _, b := range r.brokers {
		peak, anonymous = max(peak, b.memory("VmHWM")), max(anonymous, b.memory("RssAnon"))
	}
	r.report(name+": peak resident MiB", float64(peak)/(1<<20))
	r.report(name+": anonymous MiB", float64(anonymous)/(1<<20))
}

func (r *run) usage() (total usage) {
	for _, b := range r.brokers {
		total = total.plus(b.usage())
	}
	return total
}

// createBrokers starts a new cluster of n brokers.
func (r *run) createBrokers(n int, configs ...string) {
	r.step("first start", func() error {
		addresses, err := freeAddresses(2 * n)
		if err != nil {
			return err
		}
		var voters []string
		for i, address := range addresses[n:] {
			voters = append(voters, fmt.Sprintf("%d@%s", i+1, address))
		}
		for i, address := range addresses[:n] {
			b := &broker{id: int32(i + 1), address: address, dataDir: filepath.Join(r.dir, fmt.Sprint("broker-", i+1))}
			own := []string{fmt.Sprint("node.id=", b.id)}
			if n == 1 {
				b.metricsAddress = addresses[1]
				b.args = []string{"--listen", address, "--metrics-listen", b.metricsAddress}
			} else {
				own = append(own, fmt.Sprintf("listeners=PLAINTEXT://%s,CONTROLLER://%s", address, addresses[n+i]),
					"controller.listener.names=CONTROLLER", "controller.quorum.voters="+strings.Join(voters, ","))
			}
			for _, config := range slices.Concat(own, configs, r.configs) {
				b.args = append(b.args, "--set", config)
			}
			r.brokers = append(r.brokers, b)
		}
		return nil
	}, r.start)
}

// freeAddresses returns unused loopback addresses. The ports are below the ephemeral range, where
// an outgoing connection could take the port of a broker that is down.
func freeAddresses(n int) (addresses []string, err error) {
	for range 1000 {
		listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", 10000+rand.N(20000)))
		if err != nil {
			continue
		}
		defer listener.Close()
		if addresses = append(addresses, listener.Addr().String()); len(addresses) == n {
			return addresses, nil
		}
	}
	return nil, errors.New("found no free ports on 127.0.0.1")
}

// start starts the brokers that are stopped, and waits until all are ready.
func (r *run) start() error {
	for _, b := range r.brokers {
		if b.cmd == nil {
			if err := b.start(r.binary); err != nil {
				return err
			}
		}
	}
	return r.retry(10*time.Millisecond, func() (err error) {
		for _, b := range r.brokers {
			err = errors.Join(err, b.checkReady())
		}
		return err
	})
}

func (r *run) kill() error      { return r.stop(syscall.SIGKILL) }
func (r *run) terminate() error { return r.stop(syscall.SIGTERM) }

func (r *run) stop(signal syscall.Signal) (err error) {
	for _, b := range r.brokers {
		if b.cmd != nil {
			err = errors.Join(err, b.stop(signal, r.timeout))
		}
	}
	return err
}

// removeBrokers kills the brokers and deletes their files.
func (r *run) removeBrokers() {
	r.err = errors.Join(r.err, r.kill())
	for _, b := range r.brokers {
		if r.err != nil {
			b.printLogTail()
		}
		r.err = errors.Join(r.err, os.RemoveAll(b.dataDir), os.RemoveAll(b.dataDir+".log"))
	}
	r.brokers = nil
}

// permanent wraps an error that retry returns at once.
type permanent struct{ error }

// retry repeats try until it succeeds, the timeout expires or a broker exits.
func (r *run) retry(pause time.Duration, try func() error) error {
	for deadline := time.Now().Add(r.timeout); ; time.Sleep(pause) {
		err := try()
		if err == nil || errors.As(err, new(permanent)) {
			return err
		}
		for _, b := range r.brokers {
			if err := b.checkAlive(); err != nil {
				return err
			}
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("after %v: %w", r.timeout, err)
		}
	}
}

// awaitIdle waits for a period of --idle without disk writes and with less than 3% of a core.
func (r *run) awaitIdle() error {
	since, before := time.Now(), r.usage()
	return r.retry(20*time.Millisecond, func() error {
		if used := r.usage().minus(before); used.written > 0 || used.cpu > r.idle*3/100 {
			since, before = time.Now(), before.plus(used)
		}
		if time.Since(since) < r.idle {
			return errors.New("the broker is not idle")
		}
		return nil
	})
}
