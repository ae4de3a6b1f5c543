package fault

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"barnabas/core/config"
)

// BrokerFault is a parsed fault of a broker, its disk, a partition leader or a coordinator. Request
// faults are Rules.
type BrokerFault struct {
	Text string // the source text
	Verb Verb
	// Broker is the target, or -1 if none was given. That means the only broker, or all brokers for
	// Back.
	Broker int32
	Delay  time.Duration // per operation, for SlowDisk
	For    time.Duration // the fault heals automatically after this time; 0 means never

	// The target of Move or Rebalance: exactly one name is set. Partition goes with Topic.
	Topic, Group, Transaction string
	Partition                 int32
	To                        int32 // the new leader for Move, or -1 for any other replica

	effects *atomic.Int64
}

// Took counts one effect of the fault. A World calls it once, or once per affected operation.
func (d *BrokerFault) Took() { d.effects.Add(1) }

// Verb is the action of a BrokerFault.
type Verb uint8

// The actions.
const (
	Kill        Verb = iota // kill the process, like kill -9
	Pause                   // suspend the process, like SIGSTOP
	Cut                     // isolate the broker from the network in both directions
	SlowDisk                // delay every disk operation
	FullDisk                // fail every operation that needs more space
	FailingDisk             // fail every disk operation
	Back                    // heal all of the above, starting the broker if it is down
	Move                    // move the leadership of a partition, or the coordinator of a group or transaction
	Rebalance               // remove a group member to force a rebalance
)

var (
	verbs = map[string]Verb{"kill": Kill, "pause": Pause, "cut": Cut, "back": Back, "resume": Back, "move": Move, "rebalance": Rebalance}
	disks = map[string]Verb{"slow": SlowDisk, "full": FullDisk, "fails": FailingDisk}
	// verbNames and brokerFields are in the order in which errors list them.
	verbNames    = []string{"kill", "pause", "cut", "back", "move", "rebalance"}
	brokerFields = []string{"broker", "disk", "delay", "for", "topic", "partition", "group", "transaction", "to"}
)

// isBrokerFault reports whether the words describe a broker fault rather than a request fault.
func isBrokerFault(words []string) bool {
	return len(words) > 0 && strings.Contains(words[0], "=") || slices.ContainsFunc(words, func(word string) bool {
		_, is := verbs[word]
		return is
	})
}

// ParseBrokerFault parses a broker fault. An error for an unknown word suggests the closest known
// one.
func ParseBrokerFault(text string) (*BrokerFault, error) {
	words := strings.Fields(text)
	d := &BrokerFault{Text: strings.Join(words, " "), Broker: -1, To: -1, effects: new(atomic.Int64)}
	happens, given := "", map[string]bool{}
	for _, word := range words {
		field, value, isField := strings.Cut(word, "=")
		verb, isVerb := verbs[word]
		switch {
		case !isField && !isVerb:
			return nil, fmt.Errorf("a broker can't %q%s; it can %s", word, config.Hint(word, verbNames), strings.Join(verbNames, ", "))
		case isField && !slices.Contains(brokerFields, field):
			return nil, fmt.Errorf("there is no field %q%s; there are %s", field, config.Hint(field, brokerFields), strings.Join(brokerFields, ", "))
		case isField && value == "":
			return nil, fmt.Errorf("%s has no value: write %s=…", field, field)
		case given[field]:
			return nil, fmt.Errorf("%s is given twice", field)
		}
		if isVerb || field == "disk" {
			if happens != "" {
				return nil, fmt.Errorf("%s and %s are two things: give each a line of its own", happens, word)
			}
			happens, d.Verb = word, verb
		}
		given[field] = true
		if err := d.setField(field, value); err != nil {
			return nil, fmt.Errorf("%s=%s: %w", field, value, err)
		}
	}
	if happens == "" {
		return nil, fmt.Errorf("nothing happens: add %s or disk=…", strings.Join(verbNames, ", "))
	}
	return d, d.check(happens, given)
}

func (d *BrokerFault) setField(field, value string) (err error) {
	switch field {
	case "broker":
		d.Broker, err = parseNumber(value, 0)
	case "to":
		d.To, err = parseNumber(value, 0)
	case "partition":
		d.Partition, err = parseNumber(value, 0)
	case "delay":
		d.Delay, err = parseDuration(value)
	case "for":
		d.For, err = parseDuration(value)
	case "topic":
		d.Topic = value
	case "group":
		d.Group = value
	case "transaction":
		d.Transaction = value
	case "disk":
		var known bool
		if d.Verb, known = disks[value]; !known {
			return fmt.Errorf("a disk can be slow, full, or one that fails%s", config.Hint(value, []string{"slow", "full", "fails"}))
		}
	}
	return err
}

// allowedFields returns the fields that are valid with the fault's action.
func (d *BrokerFault) allowedFields() []string {
	switch d.Verb {
	case Back:
		return []string{"broker"}
	case SlowDisk:
		return []string{"broker", "disk", "delay", "for"}
	case Move:
		return []string{"topic", "partition", "group", "transaction", "to"}
	case Rebalance:
		return []string{"group"}
	}
	return []string{"broker", "disk", "for"}
}

// check validates the combination of fields.
func (d *BrokerFault) check(happens string, given map[string]bool) error {
	for _, field := range brokerFields {
		if given[field] && !slices.Contains(d.allowedFields(), field) {
			return fmt.Errorf("%s has no %s", happens, field)
		}
	}
	things := 0
	for _, name := range []string{d.Topic, d.Group, d.Transaction} {
		if name != "" {
			things++
		}
	}
	switch {
	case d.Verb == SlowDisk && d.Delay == 0:
		return fmt.Errorf("disk=slow needs a delay, as in delay=200ms")
	case d.Verb == Move && things != 1:
		return fmt.Errorf("move needs a topic, a group or a transaction, and one of them")
	case d.Verb == Rebalance && d.Group == "":
		return fmt.Errorf("rebalance needs a group")
	case given["partition"] && d.Topic == "":
		return fmt.Errorf("partition needs a topic")
	}
	return nil
}
