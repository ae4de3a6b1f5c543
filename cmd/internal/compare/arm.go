package compare

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/sim"
	"barnabas/sim/simdisk"
)

// Arm is a cluster with its hardware and configs, its clients, and their load.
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
	Client            string          `json:"client"`
	GroupProtocol     string          `json:"group_protocol,omitempty"`
	Acks              string          `json:"acks"`
	RequestTimeout    time.Duration   `json:"request_timeout_ns"`
	Variant           string          `json:"variant,omitempty"`
	Configs           []string        `json:"configs,omitempty"` // as KEY=VALUE; the last value of a key applies
	Load              Load            `json:"load"`
}

var acksByName = map[string]int16{"all": -1, "-1": -1, "1": 1}

// DefaultArm returns three brokers in one zone, on volumes with the baseline limits of AWS gp3.
func DefaultArm() Arm {
	return Arm{
		Brokers: 3, Zones: 1, LocalRoundTrip: 200 * time.Microsecond,
		DiskBandwidth: 125 << 20, DiskIOPS: 3000, DiskLatency: time.Millisecond, Acks: "all", Client: "java", Load: DefaultLoad(),
	}
}

const defaultRoundTrip = 2 * time.Millisecond

// Register declares the flags of an arm without its load, with its current values as their defaults.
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
	flags.StringVar(&a.Client, "client", a.Client, "the clients' `library`, with its defaults: java, librdkafka or franz-go")
	flags.StringVar(&a.GroupProtocol, "group-protocol", a.GroupProtocol,
		"the members' `protocol`: classic, cooperative, or consumer for KIP-848 (default: the client's)")
	flags.StringVar(&a.Acks, "acks", a.Acks, "the producers' `acks`: all or 1")
	cli.DurationVar(flags, &a.RequestTimeout, "request-timeout", a.RequestTimeout, "how long clients wait for a response (default: the client's)")
}

// with returns a copy of the arm with the changes of an --arm flag, and with its defaults filled in.
func (a Arm) with(text string, extensions *sim.Extensions) (Arm, error) {
	a.Configs = slices.Clone(a.Configs)
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	a.Load.Register(flags)
	a.Register(flags)
	flags.String("name", "", "")
	flags.StringVar(&a.Variant, "variant", a.Variant, "")
	cli.UseOwnParsers(flags)
	params, paramValues := paramsOf(text, extensions), ""
	for _, word := range strings.Fields(text) {
		key, value, _ := strings.Cut(word, "=")
		if key == "fault" { // the first replaces the shared faults
			value = strings.ReplaceAll(value, ",", " ")
		}
		switch {
		case key == "" || value == "":
			return a, fmt.Errorf("%q is not KEY=VALUE, such as durability=fsync, disk-iops=500 or variant=NAME", word)
		case key == "name" && strings.Contains(value, ",") && strings.Contains(value, "="):
			return a, fmt.Errorf("the name %q includes a setting; separate settings with spaces, and quote the arm", value)
		case slices.Contains(params, key) && (flags.Lookup(key) != nil || key == "durability"):
			return a, fmt.Errorf("%s is both a setting and a parameter of the variant; rename the parameter", key)
		case slices.Contains(params, key):
			paramValues += ":" + word
		case flags.Lookup(key) != nil:
			if err := flags.Set(key, value); err != nil {
				return a, err
			}
		case strings.Contains(key, "."), key == "durability":
			a.Configs = append(a.Configs, word)
		default:
			keys := append(params, "durability")
			flags.VisitAll(func(f *pflag.Flag) { keys = append(keys, f.Name) })
			return a, fmt.Errorf("unknown key %q; did you mean %s?", key, config.Nearest(key, keys))
		}
	}
	a.Variant += paramValues
	if err := cmp.Or(a.checkClient(), a.checkRoundTrips()); err != nil {
		return a, err
	}
	a.fillDefaults()
	return a, cmp.Or(a.Load.check(), a.checkRanges(), a.checkConfigs())
}

// paramsOf returns the names of the parameters of the variant that the text of an arm selects. An unknown
// variant has none.
func paramsOf(text string, extensions *sim.Extensions) []string {
	for _, word := range slices.Backward(strings.Fields(text)) {
		if name, isVariant := strings.CutPrefix(word, "variant="); isVariant {
			v, _ := extensions.FindVariant(name)
			return slices.Sorted(maps.Keys(v.Params))
		}
	}
	return nil
}

func (a *Arm) checkClient() error {
	_, isKnown := presets[a.Client]
	switch {
	case !isKnown:
		return fmt.Errorf("client is %q; want java, librdkafka or franz-go", a.Client)
	case !slices.Contains([]string{"", "classic", "cooperative", "consumer"}, a.GroupProtocol):
		return fmt.Errorf("group-protocol is %q; want classic, cooperative or consumer", a.GroupProtocol)
	case a.GroupProtocol != "" && a.Load.Members == 0:
		return errors.New("--group-protocol needs --members")
	}
	return nil
}

func (a *Arm) fillDefaults() {
	l := &a.Load
	a.RoundTrips = cli.NonNil(a.RoundTrips)
	l.Faults = cli.NonNil(slices.DeleteFunc(slices.Clone(l.Faults), func(text string) bool { return text == "none" }))
	a.RequestTimeout = cmp.Or(a.RequestTimeout, presets[a.Client].requestTimeout)
	// A start takes an election, and then a few dozen round trips one after another.
	warmUp := 5*time.Second + (100 * slices.Max(append([]time.Duration{a.LocalRoundTrip}, a.RoundTrips...))).Truncate(time.Second)
	if l.Members > 0 { // the members start, and KIP-848 then needs two heartbeat intervals
		a.GroupProtocol, warmUp = cmp.Or(a.GroupProtocol, presets[a.Client].groupProtocol), warmUp+20*time.Second
	}
	l.WarmUp = cmp.Or(l.WarmUp, warmUp)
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

func (a *Arm) replicationFactor() int { return cmp.Or(a.ReplicationFactor, min(3, a.Brokers)) }

func (a *Arm) zonePairs() int { return a.Zones * (a.Zones - 1) / 2 }

func (a *Arm) roundTripOfEachPair() []time.Duration {
	if len(a.RoundTrips) > 1 {
		return a.RoundTrips
	}
	return slices.Repeat([]time.Duration{cmp.Or(cmp.Or(a.RoundTrips...), defaultRoundTrip)}, a.zonePairs())
}

// exceedsDisks reports whether the arm can take its load only for as long as its memory lasts.
func (a *Arm) exceedsDisks() bool {
	l := &a.Load
	busiest := (l.Partitions*a.replicationFactor() + a.Brokers - 1) / a.Brokers // replicas on one broker
	return int64(l.Rate)*int64(l.RecordBytes)*int64(busiest) > int64(a.DiskBandwidth)*int64(l.Partitions)
}

// exceedsMembers reports whether the busiest member falls behind without end.
func (a *Arm) exceedsMembers() bool {
	l := &a.Load
	if l.Members == 0 {
		return false
	}
	hot, partitions := float64(l.KeySkew)/100, float64(l.Partitions)
	share := max(float64((l.Partitions+l.Members-1)/l.Members)/partitions*(1-hot), float64(l.Partitions/l.Members)/partitions*(1-hot)+hot)
	return share*float64(l.Rate)*l.Processing.Seconds() > 1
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
	a.Load.Register(flags)
	a.Register(flags)
	flags.String("variant", a.Variant, "")
	var words []string
	flags.VisitAll(func(f *pflag.Flag) {
		if value := strings.Trim(f.Value.String(), "[]"); f.Name != "fault" && !slices.Contains([]string{"", "0", "0s"}, value) {
			words = append(words, f.Name+"="+value)
		}
	})
	for _, text := range a.Load.Faults {
		words = append(words, "fault="+strings.Join(strings.Fields(text), ","))
	}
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
