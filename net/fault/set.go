package fault

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// Set is the faults that are in force. Several goroutines may use it.
type Set struct {
	// World is where things happen to brokers. Nil: requests alone fail. It is set before anybody uses the Set.
	World World

	mu         sync.Mutex
	rules      []*activeFault
	lastNumber int // number
}

// World is who has things happen to brokers.
type World interface {
	// Do returns when it has happened. Errors: there is no such broker, or it can't.
	Do(d *BrokerFault) error
}

// activeFault is a rule and what became of it.
type activeFault struct {
	Status
	rule   *Rule        // nil: it is one of a broker
	cause  *BrokerFault // nil: it is one of requests
	random *rand.Rand
}

// Status is what there is to say of a fault.
type Status struct {
	Number   int    `json:"number"`
	Fault    string `json:"fault"`
	Matched  int    `json:"matched"`  // requests
	Happened int    `json:"happened"` // how often it took effect
}

// Add puts a fault into force, behind those that are there: the first that matches a request happens to it.
func (s *Set) Add(r *Rule) Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastNumber++
	added := &activeFault{Status: Status{Number: s.lastNumber, Fault: r.Text}, rule: r, random: rand.New(rand.NewPCG(r.seed, 0))}
	s.rules = append(s.rules, added)
	return added.Status
}

// Do reads a line and has it happen: a fault of requests is in force from now on, and what is to happen to a broker has happened.
func (s *Set) Do(text string) (Status, error) {
	if !isBrokerFault(strings.Fields(text)) {
		r, err := Parse(text)
		if err != nil {
			return Status{}, err
		}
		return s.Add(r), nil
	}
	d, err := ParseBrokerFault(text)
	if err != nil {
		return Status{}, err
	}
	if s.World == nil {
		return Status{}, errNoWorld
	}
	if err := s.World.Do(d); err != nil {
		return Status{}, fmt.Errorf("%s: %w", d.Text, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastNumber++
	done := &activeFault{Status: Status{Number: s.lastNumber, Fault: d.Text}, cause: d}
	s.rules = append(s.rules, done)
	return done.status(), nil
}

var errNoWorld = errors.New("here only requests fail on command, and no brokers")

// Check says what is wrong with a line, before anything happens.
func Check(text string) (err error) {
	if isBrokerFault(strings.Fields(text)) {
		_, err = ParseBrokerFault(text)
	} else {
		_, err = Parse(text)
	}
	return err
}

// End ends all faults: requests are served as ever, and all brokers are back. It returns how many faults there were.
func (s *Set) End() (int, error) {
	n := s.Clear()
	if s.World == nil {
		return n, nil
	}
	return n, s.World.Do(&BrokerFault{Verb: Back, Broker: -1, To: -1, effects: new(atomic.Int64)})
}

// List returns all faults, also those that are over.
func (s *Set) List() []Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make([]Status, len(s.rules))
	for i, x := range s.rules {
		all[i] = x.status()
	}
	return all
}

func (x *activeFault) status() Status {
	if x.cause != nil {
		x.Happened = int(x.cause.effects.Load())
	}
	return x.Status
}

// Happened returns how often a fault took effect. One that was cleared has not.
func (s *Set) Happened(number int) int {
	for _, x := range s.List() {
		if x.Number == number {
			return x.Happened
		}
	}
	return 0
}

// Clear ends all faults of requests, and forgets all faults. It returns how many there were.
func (s *Set) Clear() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := len(s.rules)
	s.rules = nil
	return n
}

// Of returns what draws the faults of one broker.
func (s *Set) Of(broker int32) api.Faults { return brokerFaults{s, broker} }

type brokerFaults struct {
	set    *Set
	broker int32
}

// Any says whether a fault may still happen.
func (d brokerFaults) Any() bool {
	d.set.mu.Lock()
	defer d.set.mu.Unlock()
	return slices.ContainsFunc(d.set.rules, func(x *activeFault) bool { return !x.isExhausted() })
}

// isExhausted says whether the fault has happened as often as it may.
func (x *activeFault) isExhausted() bool {
	return x.rule == nil || x.rule.times > 0 && x.Happened >= x.rule.times
}

// Draw is called by the broker for each request.
func (d brokerFaults) Draw(r *wire.Request, things func(func(api.NamedResource))) *api.Fault {
	if r.Header.ClientId.Value == clientID {
		return nil
	}
	d.set.mu.Lock()
	defer d.set.mu.Unlock()
	for _, x := range d.set.rules {
		if x.isExhausted() || !x.rule.matches(d.broker, r.Header.RequestApiKey, r.Header.ClientId.Value, things) {
			continue
		}
		if x.Matched++; x.Matched%x.rule.every != 0 || x.random.Float64() >= x.rule.probability {
			continue
		}
		x.Happened++
		fault := x.rule.fault
		if fault.Error != protocol.ErrNone && len(x.rule.resources) > 0 {
			fault.Of = x.rule.rejects
		}
		return &fault
	}
	return nil
}

// matches says whether the request is one that the fault is about.
func (r *Rule) matches(broker int32, key int16, client string, things func(func(api.NamedResource))) bool {
	if r.key != key || r.broker >= 0 && r.broker != broker || r.client != "" && !matchGlob(r.client, client) {
		return false
	}
	for _, t := range r.resources {
		named := false
		things(func(thing api.NamedResource) { named = named || r.matchesResource(t, thing) })
		if !named {
			return false
		}
	}
	return true
}

func (r *Rule) matchesResource(t resourcePattern, thing api.NamedResource) bool {
	return t.kind == thing.Resource && matchGlob(t.name, thing.Name) &&
		(t.kind != api.ResourceTopic || r.partition < 0 || r.partition == thing.Partition)
}

// rejects says whether the error is that thing's: the topic's, if the fault names one beside a group.
func (r *Rule) rejects(thing api.NamedResource) bool {
	last := r.resources[0]
	for _, t := range r.resources {
		if t.kind == api.ResourceTopic {
			last = t
		}
	}
	return r.matchesResource(last, thing)
}

// matchGlob says whether the name is what the pattern means, in which * stands for any letters.
func matchGlob(pattern, name string) bool {
	parts := strings.Split(pattern, "*")
	if len(parts) == 1 {
		return pattern == name
	}
	rest, found := strings.CutPrefix(name, parts[0])
	if !found {
		return false
	}
	last := len(parts) - 1
	for _, part := range parts[1:last] {
		i := strings.Index(rest, part)
		if i < 0 {
			return false
		}
		rest = rest[i+len(part):]
	}
	return strings.HasSuffix(rest, parts[last])
}

// String returns the fault as a line of a list.
func (s Status) String() string {
	return fmt.Sprintf("%d  %s  (%d of %d requests)", s.Number, s.Fault, s.Happened, s.Matched)
}
