//go:build linux

package main

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/compare"
	"barnabas/core/config"
	"barnabas/sim"
)

// hardwareFlags have hardware so slow that the CPU is no limit. The small arena lets a short load reach
// a steady state, and makes a backlog come from the disk.
const hardwareFlags = `--disk-bandwidth 10MB/s --disk-iops 300 --disk-latency 5ms --local-rtt 10ms
	--set arena.max.bytes=8388608 --set arena.chunk.bytes=2097152 `

// tunedFlags describe franz-go as the cases of the hardware configure it: each record is a batch, and
// retries come quickly and never end.
const tunedFlags = `--warm-up 8s --duration 10s --rate 100 --batch-records 1 --record-bytes 1000 --request-timeout 30s
	--set linger.ms=0 --set batch.size=0 --set buffer.memory=0 --set delivery.timeout.ms=0 --set retry.backoff.max.ms=100 `

// failoverFlags keep the controller out of the fault, since its election is random.
const failoverFlags = `--controllers 1 --request-timeout 2s
	--set broker.session.timeout.ms=3000 --set broker.heartbeat.interval.ms=500`

// testCase has the flags of "barnabas sim compare", which describe both the simulated and the real run.
type testCase struct{ name, flags, fault string }

// hardwareCases and clientCases were fixed before their first measurement. Do not tune or remove one
// because it misses.
var hardwareCases = []testCase{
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

const (
	distantFlags = "--local-rtt 60ms --rate 5000 --set durability=replicated "
	lingerFlags  = "--producers 1 --keys none --batch-records 1 --rate 200 --set linger.ms=100 "
	pauseFlags   = "--producers 1 --controllers 1 --rate 100 --duration 45s "
	groupFlags   = "--producers 1 --members 3 --partitions 6 --rate 300 --processing-time 1ms --set offsets.topic.num.partitions=1 "
	deployFlags  = groupFlags + "--duration 36s --group-protocol "
	librdkafka   = " --client librdkafka"

	longPause  = "broker=1 pause at=2s for=40s"
	deployment = "member=each stop at=2s every=11s for=5s"
)

// clientCases run stock clients, which have their defaults except for the flags.
var clientCases = []testCase{
	{"Java, 60 ms, 5,000 records/s", distantFlags, ""},
	{"librdkafka, 60 ms, 5,000 records/s", distantFlags + librdkafka, ""},
	{"franz-go, 60 ms, 5,000 records/s", distantFlags + "--client franz-go", ""},
	{"Java, linger of 100 ms, no keys", lingerFlags, ""},
	{"librdkafka, linger of 100 ms, no keys", lingerFlags + librdkafka, ""},
	{
		"Java, 60 ms, full buffer",
		distantFlags + "--producers 1 --partitions 1 --record-bytes 1000 --batch-records 5 --rate 1000 --set buffer.memory=1000000", "",
	},
	{"Java, transactions of 200 ms", "--producers 1 --rate 200 --transactions 200ms --set transaction.state.log.num.partitions=1", ""},
	{"Java, leader paused for 40 s", pauseFlags, longPause},
	{"librdkafka, leader paused for 40 s", pauseFlags + librdkafka, longPause},
	{
		"Java, delivery timeout", "--brokers 1 --producers 1 --duration 14s --request-timeout 2s --set delivery.timeout.ms=3000",
		"broker=1 pause at=2s for=8s",
	},
	{"Java, deployment, classic", deployFlags + "classic", deployment},
	{"Java, deployment, cooperative", deployFlags + "cooperative", deployment},
	{"Java, deployment, KIP-848", deployFlags + "consumer", deployment},
	{"librdkafka, deployment, classic", deployFlags + "classic" + librdkafka, deployment},
	{"librdkafka, deployment, cooperative", deployFlags + "cooperative" + librdkafka, deployment},
	{"librdkafka, deployment, KIP-848", deployFlags + "consumer" + librdkafka, deployment},
	{"Java, a member crashes", groupFlags + "--duration 20s --set session.timeout.ms=6000", "member=2 kill at=3s"},
	{"Java, hot key", groupFlags + "--duration 20s --key-skew 50 --processing-time 3ms", ""},
	{
		"Java, fetch from followers",
		groupFlags + "--members 1 --zones 3 --rtt 40ms --local-rtt 40ms --set replica.selector.class=" + config.RackAwareSelector, "",
	},
}

func (c *testCase) isStock() bool { return slices.Contains(clientCases, *c) }

func (c *testCase) study() (*compare.Study, error) {
	arm, common := compare.DefaultArm(), hardwareFlags+tunedFlags
	if c.isStock() {
		common = hardwareFlags
	}
	flags := pflag.NewFlagSet(c.name, pflag.ContinueOnError)
	arm.Load.Register(flags)
	arm.Register(flags)
	flags.StringArrayVar(&arm.Configs, "set", nil, "")
	if err := flags.Parse(strings.Fields(common + c.flags)); err != nil {
		return nil, err
	}
	if c.fault != "" {
		arm.Load.Faults = []string{c.fault}
	}
	return compare.NewStudy(arm, nil, "", new(sim.Extensions))
}
