package fault

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"barnabas/core/config"
)

// BrokerFault is what is to happen to a broker, or to who leads or coordinates something, as somebody has asked for it. What happens to requests is a
// Rule.
type BrokerFault struct {
	Text string // as it was written
	Verb Verb
	// Broker is who it happens to; -1: none is named. Then it is the only one, or all of them with Back.
	Broker int32
	Delay  time.Duration // of each operation, with SlowDisk
	For    time.Duration // after which it is over by itself; 0: never

	// What is moved: one of them is not empty. Partition is the topic's.
	Topic, Group, Transaction string
	Partition                 int32
	To                        int32 // the broker it moves to; -1: any other one

	effects *atomic.Int64
}

// Took notes that it took effect. Who has it happen calls that, once or for each operation that it is about.
func (d *BrokerFault) Took() { d.effects.Add(1) }

// Verb is what happens.
type Verb uint8

// What may happen.
const (
	Kill        Verb = iota // the process is gone, as by kill -9
	Pause                   // the process stands still, as by SIGSTOP
	Cut                     // nothing reaches the broker, and nothing leaves it
	SlowDisk                // each operation takes longer
	FullDisk                // there is no room, and nothing gets larger
	FailingDisk             // each operation fails
	Back                    // all that is over: the broker runs, is connected, and its disk is well
	Move                    // another broker leads the partition, or coordinates the group or transaction
	Rebalance               // a member of the group is taken out, so that all join anew
)

var (
	verbs = map[string]Verb{"kill": Kill, "pause": Pause, "cut": Cut, "back": Back, "resume": Back, "move": Move, "rebalance": Rebalance}
	disks = map[string]Verb{"slow": SlowDisk, "full": FullDisk, "fails": FailingDisk}
	// verbNames and brokerFields are in the order in which an error lists them.
	verbNames    = []string{"kill", "pause", "cut", "back", "move", "rebalance"}
	brokerFields = []string{"broker", "disk", "delay", "for", "topic", "partition", "group", "transaction", "to"}
)

// isBrokerFault says whether a line is about brokers, and not about requests.
func isBrokerFault(words []string) bool {
	return len(words) > 0 && strings.Contains(words[0], "=") || slices.ContainsFunc(words, func(word string) bool {
		_, is := verbs[word]
		return is
	})
}

// ParseBrokerFault reads what is to happen to a broker. Errors name what does not exist, and the nearest that does.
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

// allowedFields says which fields go with what happens.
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

// check says whether the fields make sense together.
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
