package fault

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// Set holds the active faults. It is safe for concurrent use.
type Set struct {
	// Target applies broker faults. If it is nil, only request faults are possible. Set it before
	// the first use.
	Target Target

	mu         sync.Mutex
	rules      []*activeFault
	lastNumber int
	observer   func(began time.Time, fault string)
}

// Target applies broker faults.
type Target interface {
	// Do returns once the fault has been applied. It fails if the broker does not exist or cannot
	// be affected.
	Do(d *BrokerFault) error
}

// activeFault is a fault with its counters.
type activeFault struct {
	Status
	rule   *Rule        // set for a request fault
	cause  *BrokerFault // set for a broker fault
	random *rand.Rand
}

// Status reports a fault and its counters.
type Status struct {
	Number   int    `json:"number"`
	Fault    string `json:"fault"`
	Matched  int    `json:"matched"`  // matching requests
	Happened int    `json:"happened"` // how often it took effect
}

// Add activates a request fault after the existing ones. The first fault that matches a request
// applies.
func (s *Set) Add(r *Rule) Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastNumber++
	added := &activeFault{Status: Status{Number: s.lastNumber, Fault: r.Text}, rule: r, random: rand.New(rand.NewPCG(r.seed, 0))}
	s.rules = append(s.rules, added)
	return added.Status
}

// Do parses a fault and injects it. A request fault is active from then on, and a broker fault has
// been applied when Do returns.
func (s *Set) Do(text string) (Status, error) {
	began := time.Now()
	status, err := s.inject(text)
	if err == nil {
		s.notify(began, status.Fault)
	}
	return status, err
}

// Observe sets a function to call after each successful Do, and with "clear" after each End.
func (s *Set) Observe(observer func(began time.Time, fault string)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.observer = observer
}

func (s *Set) notify(began time.Time, fault string) {
	s.mu.Lock()
	observer := s.observer
	s.mu.Unlock()
	if observer != nil {
		observer(began, fault)
	}
}

func (s *Set) inject(text string) (Status, error) {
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
	if s.Target == nil {
		return Status{}, errNoWorld
	}
	if err := s.apply(d); err != nil {
		return Status{}, fmt.Errorf("%s: %w", d.Text, err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastNumber++
	done := &activeFault{Status: Status{Number: s.lastNumber, Fault: d.Text}, cause: d}
	s.rules = append(s.rules, done)
	return done.status(), nil
}

// apply passes a broker fault to the Target, which sees a restart as Kill followed by Heal.
func (s *Set) apply(d *BrokerFault) error {
	if d.killFirst {
		kill := &BrokerFault{Text: d.Text, Action: Kill, Broker: d.Broker, To: -1, effects: new(atomic.Int64)}
		if err := s.Target.Do(kill); err != nil && !errors.Is(err, ErrNotRunning) {
			return err
		}
	}
	return s.Target.Do(d)
}

var errNoWorld = errors.New("only request faults are supported here, not broker faults")

// Check validates a fault without injecting it.
func Check(text string) (err error) {
	if isBrokerFault(strings.Fields(text)) {
		_, err = ParseBrokerFault(text)
	} else {
		_, err = Parse(text)
	}
	return err
}

// End clears all request faults and heals all brokers. It returns the number of faults.
func (s *Set) End() (int, error) {
	defer s.notify(time.Now(), "clear")
	n := s.Clear()
	if s.Target == nil {
		return n, nil
	}
	return n, s.Target.Do(&BrokerFault{Action: Heal, Broker: -1, To: -1, effects: new(atomic.Int64)})
}

// List returns all faults, including finished ones.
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

// Happened returns how often a fault has taken effect, or 0 if it was cleared.
func (s *Set) Happened(number int) int {
	for _, x := range s.List() {
		if x.Number == number {
			return x.Happened
		}
	}
	return 0
}

// Clear removes all faults and returns their number. It does not heal brokers.
func (s *Set) Clear() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := len(s.rules)
	s.rules = nil
	return n
}

// Of returns the source of request faults for one broker.
func (s *Set) Of(broker int32) api.Faults { return brokerFaults{s, broker} }

type brokerFaults struct {
	set    *Set
	broker int32
}

// Any reports whether any request fault is still active.
func (d brokerFaults) Any() bool {
	d.set.mu.Lock()
	defer d.set.mu.Unlock()
	return slices.ContainsFunc(d.set.rules, func(x *activeFault) bool { return !x.isExhausted() })
}

// isExhausted reports whether the fault can affect no more requests.
func (x *activeFault) isExhausted() bool {
	return x.rule == nil || x.rule.times > 0 && x.Happened >= x.rule.times
}

// Draw returns the fault to apply to a request, or nil. The broker calls it for each request.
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

// ConsoleClientID is the client ID of the web console. A request fault applies to it only through
// the filter client, so that an open console does not use up a fault that is meant for a test.
const ConsoleClientID = "barnabas-console"

// matches reports whether the request matches the rule's filters.
func (r *Rule) matches(broker int32, key int16, client string, things func(func(api.NamedResource))) bool {
	if client == ConsoleClientID && r.client == "" {
		return false
	}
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

// rejects reports whether the injected error applies to the resource. If the rule names both a
// topic and a group, it applies to the topic.
func (r *Rule) rejects(thing api.NamedResource) bool {
	last := r.resources[0]
	for _, t := range r.resources {
		if t.kind == api.ResourceTopic {
			last = t
		}
	}
	return r.matchesResource(last, thing)
}

// matchGlob reports whether the name matches the pattern, in which * matches any characters.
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

// String formats the fault as one line of a list.
func (s Status) String() string {
	return fmt.Sprintf("%d  %s  (%d of %d requests)", s.Number, s.Fault, s.Happened, s.Matched)
}
