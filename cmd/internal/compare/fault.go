package compare

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/plan"
)

// faultActions has the words of "barnabas fault", and more. Those without a kind become a plan.LoadFault.
var faultActions = map[string]plan.Kind{
	"kill": plan.Crash, "restart": plan.Crash, "stop": plan.Stop, "pause": plan.Pause, "isolate": plan.NetworkPartition,
	"disk=slow": plan.ThrottleDisk, "power-loss": plan.Power, "isolate=peers": plan.NetworkPartition, "destroy": 0, "join": 0,
}

// memberActions are the actions that can have a member as their target.
var memberActions = []string{"kill", "restart", "stop", "join"}

func isMemberFault(text string) bool { return strings.Contains(text, "member=") }

const (
	maxDiskDelay   = 10 * time.Second
	maxRepetitions = 1000
	maxFaultLength = 24 * time.Hour
)

// fault is a parsed --fault. Its times count from the start of the load.
type fault struct {
	action                   string
	which                    string    // a number, "random", "each" or "all"
	targets                  [][]int32 // the nodes of each broker, controller or zone that it may hit
	at, every, length, delay time.Duration
	isOfMember               bool // the targets are members of each group, from 1
	isTimed                  bool // at is given
}

func parseFault(text string, arm *Arm) (*fault, error) {
	load := &arm.Load
	f := &fault{length: load.Duration}
	durations := map[string]*time.Duration{"at": &f.at, "every": &f.every, "for": &f.length, "delay": &f.delay}
	actions := strings.Join(slices.Sorted(maps.Keys(faultActions)), ", ")
	given := make(map[string]bool)
	for _, word := range strings.Fields(text) {
		key, value, _ := strings.Cut(word, "=")
		var err error
		switch _, isAction := faultActions[word]; {
		case isAction:
			key, f.action = "action", word
		case key == "broker" || key == "controller" || key == "zone" || key == "member":
			key, err = "target", f.setTargets(key, value, arm)
		case durations[key] != nil:
			*durations[key], err = cli.ParseDuration(value)
		default:
			err = fmt.Errorf("want broker=, controller=, zone=, member=, at=, for=, every=, delay= or one of %s", actions)
		}
		if err != nil {
			return nil, fmt.Errorf("%q: %w", word, err)
		}
		if given[key] {
			return nil, fmt.Errorf("%q: the fault already has its %s", word, key)
		}
		given[key] = true
	}
	f.isTimed = given["at"]
	if f.isOfMember && !given["for"] && f.action != "restart" { // its return would cause a rebalance
		f.length = maxFaultLength
	}
	switch {
	case !given["target"] || !given["action"]:
		return nil, fmt.Errorf("want a target, such as broker=2, and one of %s", actions)
	case f.isOfMember && !slices.Contains(memberActions, f.action), !f.isOfMember && f.action == "join":
		return nil, fmt.Errorf("only a member can join, and its actions are %s", strings.Join(memberActions, ", "))
	case (f.action == "destroy" || f.action == "join") && (given["for"] || given["every"] || f.which == "each"):
		return nil, fmt.Errorf("%s happens once and lasts, so it takes no for=, every= or each", f.action)
	case given["delay"] != (f.action == "disk=slow"):
		return nil, errors.New("disk=slow needs delay=, which no other action takes")
	case f.action == "restart" && given["for"]:
		return nil, errors.New("restart takes no time; use kill with for=")
	case f.action != "restart" && !given["for"] && (given["every"] || f.which == "each"):
		return nil, errors.New("a repeated fault needs for=")
	case given["every"] && f.every < load.Duration/maxRepetitions:
		return nil, fmt.Errorf("every must be at least %v", load.Duration/maxRepetitions)
	}
	return f, f.checkTimes(load.Duration)
}

func (f *fault) checkTimes(duration time.Duration) error {
	if f.which == "each" {
		turns := time.Duration(len(f.targets))
		f.every = cmp.Or(f.every, (duration-f.at)/(turns+1))
		lastAt := f.at + turns*f.every - 1
		if f.isTimed {
			lastAt = f.at + (turns-1)*f.every
		}
		switch {
		case lastAt >= duration:
			return fmt.Errorf("the load may end before the last of %d turns; raise --duration", len(f.targets))
		case f.action != "restart" && f.length >= f.every:
			return fmt.Errorf("the turns are %v apart, so they overlap; lower for=, or raise every= and --duration", f.every)
		}
	}
	return cmp.Or(
		checkRange("at", f.at, 0, duration-time.Millisecond), checkRange("every", f.every, 0, duration),
		checkRange("for", f.length, time.Millisecond, maxFaultLength), checkRange("delay", f.delay, 0, maxDiskDelay),
	)
}

// setTargets numbers the brokers from 1, although their node IDs follow those of dedicated controllers.
func (f *fault) setTargets(kind, which string, arm *Arm) error {
	count := map[string]int{"broker": arm.Brokers, "controller": arm.Controllers, "zone": arm.Zones, "member": arm.Load.Members}[kind]
	if count <= 0 {
		return fmt.Errorf("there are none; set --%ss", kind)
	}
	f.which, f.targets, f.isOfMember = which, make([][]int32, count), kind == "member"
	addNodes := func(role string, firstID, nodes int) {
		for i := 0; i < nodes && (kind == role || kind == "zone"); i++ {
			f.targets[i%count] = append(f.targets[i%count], int32(firstID+i))
		}
	}
	addNodes("controller", 1, arm.Controllers)
	addNodes("broker", 1+arm.Controllers, arm.Brokers)
	if f.isOfMember {
		addNodes("member", 1, count)
	}
	switch number, _ := strconv.Atoi(which); {
	case which == "all":
		f.targets = [][]int32{slices.Concat(f.targets...)}
	case number >= 1 && number <= count:
		f.targets = f.targets[number-1 : number]
	case which != "random" && which != "each":
		return fmt.Errorf("want 1 to %d, random, each or all", count)
	}
	return nil
}

// occurrence is one time at which a fault happens.
type occurrence struct {
	*fault
	time time.Duration // since the load began
	hits []int32
}

// occurrences returns those of all faults, which NewStudy has validated. The random choices depend only
// on the seed and on a fault's position, so all arms get the same.
func (a *Arm) occurrences(seed uint64) (all []occurrence) {
	for position, text := range a.Load.Faults {
		f, _ := parseFault(text, a)
		all = append(all, f.occurrences(rand.New(rand.NewPCG(seed, uint64(position))), a.Load.Duration)...)
	}
	return all
}

func (f *fault) occurrences(random *rand.Rand, duration time.Duration) (all []occurrence) {
	upTo := func(limit time.Duration) time.Duration {
		return time.Duration(random.Int64N(int64(max(limit, 1)))).Truncate(time.Microsecond)
	}
	// The turns of a deployment vary, or all seeds would meet the members' heartbeats at the same phases.
	isUneven := f.isOfMember && f.which == "each" && !f.isTimed
	first := f.at
	if !f.isTimed && !isUneven {
		first = upTo(cmp.Or(f.every, duration/2))
	}
	for at, turn := first, 0; at < duration; turn++ {
		o := occurrence{f, at, f.targets[turn%len(f.targets)]}
		if f.which == "random" {
			o.hits = f.targets[int(random.Float64()*float64(len(f.targets)))]
		}
		if isUneven {
			o.time += upTo(f.every / 2)
		}
		all = append(all, o)
		switch {
		case f.every == 0, f.which == "each" && turn == len(f.targets)-1:
			return all
		case f.which == "random":
			at += upTo(2 * f.every)
		default:
			at += f.every
		}
	}
	return all
}

func (o *occurrence) addTo(p *plan.Plan, arm *Arm) {
	at := p.Load.From + o.time
	for _, target := range o.hits {
		own := plan.LoadFault{At: at, Action: o.action, Target: int(target)}
		switch {
		case !o.isOfMember && o.action != "destroy":
			p.Faults = append(p.Faults, o.encode(plan.Fault{ID: uint64(len(p.Faults)), At: at, Broker: target}, arm))
			continue
		case o.action == "restart":
			own.Action = "kill"
		case o.action == "kill" || o.action == "stop":
			own.Down = o.length
		}
		p.Load.Faults = append(p.Load.Faults, own)
	}
}

func (f *fault) encode(encoded plan.Fault, arm *Arm) plan.Fault {
	encoded.Kind = faultActions[f.action]
	switch f.action {
	case "kill", "stop", "power-loss":
		encoded.Down = f.length
	case "pause":
		encoded.For = f.length
	case "isolate":
		encoded.For, encoded.Subkind = f.length, plan.FromAll
	case "isolate=peers":
		encoded.For, encoded.Subkind = f.length, plan.FromBrokers
	case "disk=slow":
		encoded.For, encoded.Limits = f.length, arm.DiskLimits()
		encoded.Limits.Latency += f.delay
	}
	return encoded
}
