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

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/sim/plan"
)

// faultActions has the words of "barnabas fault", which has no power loss.
var faultActions = map[string]plan.Kind{
	"kill": plan.Crash, "restart": plan.Crash, "stop": plan.Stop, "pause": plan.Pause, "isolate": plan.Split,
	"disk=slow": plan.ThrottleDisk, "power-loss": plan.Power,
}

const (
	maxDiskDelay   = 10 * time.Second
	maxRepetitions = 1000
)

// fault is a parsed --fault. Its times count from the start of the load.
type fault struct {
	action                   string
	which                    string    // a number, "random", "each" or "all"
	targets                  [][]int32 // the nodes of each broker, controller or zone that it may hit
	at, every, length, delay time.Duration
	isTimed                  bool // at is given
}

func parseFault(text string, load *Load, arm *Arm) (*fault, error) {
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
		case key == "broker" || key == "controller" || key == "zone":
			key, err = "target", f.setTargets(key, value, arm)
		case durations[key] != nil:
			*durations[key], err = cli.ParseDuration(value)
		default:
			err = fmt.Errorf("want broker=, controller=, zone=, at=, for=, every=, delay= or one of %s", actions)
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
	switch {
	case !given["target"] || !given["action"]:
		return nil, fmt.Errorf("want a target, such as broker=2, and one of %s", actions)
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
		checkRange("for", f.length, time.Millisecond, 24*time.Hour), checkRange("delay", f.delay, 0, maxDiskDelay),
	)
}

// setTargets numbers the brokers from 1, although their node IDs follow those of dedicated controllers.
func (f *fault) setTargets(kind, which string, arm *Arm) error {
	count := map[string]int{"broker": arm.Brokers, "controller": arm.Controllers, "zone": arm.Zones}[kind]
	if count == 0 {
		return errors.New("there are no dedicated controllers; set --controllers")
	}
	f.which, f.targets = which, make([][]int32, count)
	addNodes := func(role string, firstID, nodes int) {
		for i := 0; i < nodes && (kind == role || kind == "zone"); i++ {
			f.targets[i%count] = append(f.targets[i%count], int32(firstID+i))
		}
	}
	addNodes("controller", 1, arm.Controllers)
	addNodes("broker", 1+arm.Controllers, arm.Brokers)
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

// addTo adds each occurrence to the plan. The random choices depend only on the seed and on the fault's
// position, so all arms get the same.
func (f *fault) addTo(p *plan.Plan, arm *Arm, position uint64) {
	random, duration := rand.New(rand.NewPCG(p.Seed, position)), p.Virtual-p.Load.From
	upTo := func(limit time.Duration) time.Duration {
		return time.Duration(random.Int64N(int64(limit))).Truncate(time.Microsecond)
	}
	first := f.at
	if !f.isTimed {
		first = upTo(cmp.Or(f.every, duration/2))
	}
	for at, turn := first, 0; at < duration; turn++ {
		target := turn % len(f.targets)
		if f.which == "random" {
			target = int(random.Float64() * float64(len(f.targets)))
		}
		for _, node := range f.targets[target] {
			p.Faults = append(p.Faults, f.encode(plan.Fault{ID: uint64(len(p.Faults)), At: p.Load.From + at, Broker: node}, arm))
		}
		switch {
		case f.every == 0, f.which == "each" && turn == len(f.targets)-1:
			return
		case f.which == "random":
			at += upTo(2 * f.every)
		default:
			at += f.every
		}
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
		encoded.For, encoded.How = f.length, plan.FromAll
	case "disk=slow":
		encoded.For, encoded.Limits = f.length, arm.DiskLimits()
		encoded.Limits.Latency += f.delay
	}
	return encoded
}
