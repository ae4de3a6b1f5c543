//go:build linux

package main

import (
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/compare"
	"barnabas/sim"
)

// commonFlags have hardware so slow that the CPU is no limit. The small arena lets a short load reach
// a steady state, and makes a backlog come from the disk.
const commonFlags = `--disk-bandwidth 10MB/s --disk-iops 300 --disk-latency 5ms --local-rtt 10ms
	--warm-up 8s --duration 10s --rate 100 --batch-records 1 --record-bytes 1000 --request-timeout 30s
	--set arena.max.bytes=8388608 --set arena.chunk.bytes=2097152 `

// failoverFlags keep the controller out of the fault, since its election is random.
const failoverFlags = `--controllers 1 --request-timeout 2s
	--set broker.session.timeout.ms=3000 --set broker.heartbeat.interval.ms=500`

// testCase has the flags of "barnabas sim compare", which describe both the simulated and the real run.
type testCase struct{ name, flags, fault string }

// cases were fixed before the first measurement. Do not tune or remove one because it misses.
var cases = []testCase{
	{"One broker", "--brokers 1", ""},
	{"Three brokers", "", ""},
	{"Three brokers, `replicated`", "--set durability=replicated", ""},
	{"Round trips of 40 ms", "--local-rtt 40ms", ""},
	{"One broker, 50 IOPS", "--brokers 1 --disk-iops 50 --rate 200", ""},
	{"Saturation, one broker, 16 kB", "--brokers 1 --record-bytes 16000 --rate 600", ""},
	{"Saturation, 128 kB", "--record-bytes 128000 --rate 100", ""},
	{"Saturation, 128 kB, `replicated`", "--record-bytes 128000 --rate 100 --set durability=replicated", ""},
	{"Backlog reader, one broker", "--brokers 1 --record-bytes 16000 --rate 125 --duration 14s --backlog-reader 10s", ""},
	{"Failover after a kill", failoverFlags, "broker=1 kill at=3s"},
	{"Failover after a pause", failoverFlags, "broker=1 pause at=2s for=6s"},
}

func (c *testCase) study() (*compare.Study, error) {
	load, arm := compare.Load{}, compare.DefaultArm()
	flags := pflag.NewFlagSet(c.name, pflag.ContinueOnError)
	load.Register(flags)
	arm.Register(flags)
	flags.StringArrayVar(&arm.Configs, "set", nil, "")
	if err := flags.Parse(strings.Fields(commonFlags + c.flags)); err != nil {
		return nil, err
	}
	if c.fault != "" {
		load.Faults = []string{c.fault}
	}
	return compare.NewStudy(load, arm, nil, new(sim.Extensions))
}
