package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/config"
	"barnabas/sim/simdisk"
)

// Arm is a cluster with its hardware and configs, and the configs of its clients.
type Arm struct {
	Name              string          `json:"name"`
	Brokers           int             `json:"brokers"`
	Controllers       int             `json:"controllers"`
	ReplicationFactor int             `json:"replication_factor,omitempty"`
	Zones             int             `json:"zones"`
	RoundTrips        []time.Duration `json:"rtt_ns"`
	LocalRoundTrip    time.Duration   `json:"local_rtt_ns"`
	LinkBandwidth     byteRate        `json:"link_bandwidth,omitempty"`
	DiskBandwidth     byteRate        `json:"disk_bandwidth"`
	DiskIOPS          int             `json:"disk_iops"`
	DiskLatency       time.Duration   `json:"disk_latency_ns"`
	Acks              string          `json:"acks"`
	RequestTimeout    time.Duration   `json:"request_timeout_ns"`
	Variant           string          `json:"variant,omitempty"`
	Configs           []string        `json:"configs,omitempty"` // as KEY=VALUE; the last value of a key applies
}

var acksByName = map[string]int16{"all": -1, "-1": -1, "1": 1}

// DefaultArm returns three brokers in one zone, on volumes with the baseline limits of AWS gp3.
func DefaultArm() Arm {
	return Arm{
		Brokers: 3, Zones: 1, LocalRoundTrip: 200 * time.Microsecond,
		DiskBandwidth: 125 << 20, DiskIOPS: 3000, DiskLatency: time.Millisecond, Acks: "all", RequestTimeout: 5 * time.Second,
	}
}

const defaultRoundTrip = 2 * time.Millisecond

// Register declares the flags of an arm, with its current values as their defaults.
func (a *Arm) Register(flags *pflag.FlagSet) {
	flags.IntVar(&a.Brokers, "brokers", a.Brokers, "number of brokers")
	flags.IntVar(&a.Controllers, "controllers", a.Controllers, "dedicated controllers (default: the first three brokers vote)")
	flags.IntVar(&a.ReplicationFactor, "replication-factor", a.ReplicationFactor, "replicas of a partition (default: up to 3)")
	flags.IntVar(&a.Zones, "zones", a.Zones, "zones, which nodes and clients take in turn")
	flags.DurationSliceVar(&a.RoundTrips, "rtt", a.RoundTrips, "round-trip `time` between zones, or one per pair: 1-2,1-3,2-3 (default: 2ms)")
	cli.DurationVar(flags, &a.LocalRoundTrip, "local-rtt", a.LocalRoundTrip, "round-trip time within a zone")
	flags.Var(&a.LinkBandwidth, "link-bandwidth", "bandwidth from one machine to another, such as 100MB/s (default: no limit)")
	flags.Var(&a.DiskBandwidth, "disk-bandwidth", "bandwidth of each disk")
	flags.IntVar(&a.DiskIOPS, "disk-iops", a.DiskIOPS, "operations per second of each disk")
	cli.DurationVar(flags, &a.DiskLatency, "disk-latency", a.DiskLatency, "latency of an idle disk")
	flags.StringVar(&a.Acks, "acks", a.Acks, "the producers' `acks`: all or 1")
	cli.DurationVar(flags, &a.RequestTimeout, "request-timeout", a.RequestTimeout, "how long clients wait for a response")
}

// with returns a copy of the arm with the changes of an --arm flag.
func (a Arm) with(text string) (Arm, error) {
	a.Configs = slices.Clone(a.Configs)
	own, shared := pflag.NewFlagSet("", pflag.ContinueOnError), pflag.NewFlagSet("", pflag.ContinueOnError)
	a.Register(own)
	own.StringVar(&a.Name, "name", cmp.Or(strings.Join(strings.Fields(text), " "), "default"), "")
	own.StringVar(&a.Variant, "variant", a.Variant, "")
	new(Load).Register(shared)
	for _, word := range strings.Fields(text) {
		switch key, value, _ := strings.Cut(word, "="); {
		case key == "" || value == "":
			return a, fmt.Errorf("%q is not KEY=VALUE, such as durability=fsync, disk-iops=500 or variant=NAME", word)
		case shared.Lookup(key) != nil:
			return a, fmt.Errorf("every arm gets the same load and faults, so use --%s", key)
		case own.Lookup(key) != nil:
			if err := own.Set(key, value); err != nil {
				return a, err
			}
		case strings.Contains(key, "."), key == "durability":
			a.Configs = append(a.Configs, word)
		default:
			keys := []string{"durability"}
			own.VisitAll(func(f *pflag.Flag) { keys = append(keys, f.Name) })
			return a, fmt.Errorf("unknown key %q; did you mean %s?", key, config.Nearest(key, keys))
		}
	}
	a.RoundTrips = cli.NonNil(a.RoundTrips)
	return a, cmp.Or(a.checkRanges(), a.checkRoundTrips(), a.checkConfigs())
}

func (a *Arm) checkRanges() error {
	if acksByName[a.Acks] == 0 {
		return fmt.Errorf("acks is %q; want all or 1", a.Acks)
	}
	return cmp.Or(
		checkRange("brokers", a.Brokers, 1, 100),
		checkRange("controllers", a.Controllers, 0, 9),
		checkRange("replication-factor", a.replicationFactor(), 1, a.Brokers),
		checkRange("zones", a.Zones, 1, min(9, a.Brokers)),
		checkRange("disk-iops", a.DiskIOPS, 1, 100_000_000),
		checkRange("disk-latency", a.DiskLatency, 0, maxDiskDelay),
		checkRange("request-timeout", a.RequestTimeout, 100*time.Millisecond, time.Hour),
	)
}

func (a *Arm) checkRoundTrips() error {
	switch count, pairs := len(a.RoundTrips), a.zonePairs(); {
	case count > 0 && pairs == 0:
		return fmt.Errorf("rtt applies between zones, but there is only one; set zones, or local-rtt=%v", a.RoundTrips[0])
	case count > 1 && count != pairs:
		return fmt.Errorf("rtt has %d times; want 1, or %d for the pairs of %d zones", count, pairs, a.Zones)
	}
	const low, high = 20 * time.Microsecond, time.Second
	err := checkRange("local-rtt", a.LocalRoundTrip, low, high)
	for _, roundTrip := range a.RoundTrips {
		err = cmp.Or(err, checkRange("rtt", roundTrip, low, high))
	}
	return err
}

func (a *Arm) checkConfigs() error {
	flagOf := map[string]string{"num.partitions": "partitions", "default.replication.factor": "replication-factor", "broker.rack": "zones"}
	for _, text := range a.Configs {
		switch name, _, hasValue := strings.Cut(text, "="); {
		case !hasValue:
			return fmt.Errorf("--set %q is not KEY=VALUE", text)
		case flagOf[name] != "":
			return fmt.Errorf("use --%s instead of %s", flagOf[name], name)
		case strings.HasPrefix(name, "compression."):
			return fmt.Errorf("%s cannot be measured, because the values are zeros; give --record-bytes the compressed size", name)
		}
	}
	return nil
}

func (a *Arm) replicationFactor() int { return cmp.Or(a.ReplicationFactor, min(3, a.Brokers)) }

func (a *Arm) zonePairs() int { return a.Zones * (a.Zones - 1) / 2 }

func (a *Arm) roundTripOfEachPair() []time.Duration {
	if len(a.RoundTrips) > 1 {
		return a.RoundTrips
	}
	return slices.Repeat([]time.Duration{cmp.Or(cmp.Or(a.RoundTrips...), defaultRoundTrip)}, a.zonePairs())
}

// DiskLimits returns the limits of each node's disk.
func (a *Arm) DiskLimits() simdisk.Limits {
	return simdisk.Limits{BytesPerSecond: int64(a.DiskBandwidth), IOPS: int64(a.DiskIOPS), Latency: a.DiskLatency}
}

// Settings returns all settings in the syntax of --arm.
func (a Arm) Settings() string {
	a.ReplicationFactor, a.RoundTrips = a.replicationFactor(), a.roundTripOfEachPair()
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SortFlags = false
	a.Register(flags)
	flags.String("variant", a.Variant, "")
	var words []string
	flags.VisitAll(func(f *pflag.Flag) {
		if value := strings.Trim(f.Value.String(), "[]"); value != "" && value != "0" {
			words = append(words, f.Name+"="+value)
		}
	})
	return strings.Join(append(words, a.Configs...), " ")
}

// byteRate is a flag in bytes per second.
type byteRate int64

func (r *byteRate) Type() string { return "rate" }

func (r *byteRate) String() string {
	if *r == 0 {
		return "0"
	}
	return strings.ReplaceAll(cli.FormatByteRate(float64(*r)), " ", "")
}

func (r *byteRate) Set(text string) error {
	value, err := cli.ParseByteRate(text)
	*r = byteRate(value)
	return cmp.Or(err, checkRange("bytes per second", int64(value), 4096, 1<<40))
}
