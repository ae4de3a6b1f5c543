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
	Text   string // the source text
	Action Action
	// Broker is the target, or -1 if none was given. That means the only broker, or all brokers for
	// Heal.
	Broker int32
	Delay  time.Duration // per operation, for SlowDisk
	For    time.Duration // the fault heals automatically after this time; 0 means never

	// The target of Move or Rebalance: exactly one name is set. Partition goes with Topic.
	Topic, Group, Transaction string
	Partition                 int32
	To                        int32 // the new leader for Move, or -1 for any other replica

	killFirst bool // the action is restart: Kill if the broker is running, then Heal
	effects   *atomic.Int64
}

// MarkApplied counts one effect of the fault. A Target calls it once, or once per affected operation.
func (d *BrokerFault) MarkApplied() { d.effects.Add(1) }

// Action is the action of a BrokerFault.
type Action uint8

// The actions.
const (
	Kill        Action = iota // kill the process, like kill -9
	Pause                     // suspend the process, like SIGSTOP
	Isolate                   // isolate the broker from the network in both directions
	SlowDisk                  // delay every disk operation
	FullDisk                  // fail every operation that needs more space
	FailingDisk               // fail every disk operation
	Heal                      // heal all of the above, starting the broker if it is down
	Move                      // move the leadership of a partition, or the coordinator of a group or transaction
	Rebalance                 // remove a group member to force a rebalance
	Stop                      // shut the broker down gracefully, like SIGTERM
)

var (
	verbs = map[string]Action{
		"kill": Kill, "stop": Stop, "pause": Pause, "isolate": Isolate, "heal": Heal, "restart": Heal,
		"move": Move, "rebalance": Rebalance,
		"cut": Isolate, "back": Heal, "resume": Heal, // aliases
	}
	disks = map[string]Action{
		"slow": SlowDisk, "full": FullDisk, "failing": FailingDisk,
		"fails": FailingDisk, // alias
	}
	// These lists are in the order in which errors show them, and omit aliases.
	actionNames  = []string{"kill", "stop", "pause", "isolate", "heal", "restart", "move", "rebalance", "disk=slow", "disk=full", "disk=failing"}
	diskNames    = []string{"slow", "full", "failing"}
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
	action, given := "", map[string]bool{}
	for _, word := range words {
		verb, isVerb := verbs[word]
		if !isVerb && !strings.Contains(word, "=") {
			return nil, fmt.Errorf("unknown action %q%s; valid actions: %s", word, config.Hint(word, actionNames), strings.Join(actionNames, ", "))
		}
		if isVerb || strings.HasPrefix(word, "disk=") {
			if action != "" {
				return nil, fmt.Errorf("%s and %s are two actions: add each as a separate fault", action, word)
			}
			action, d.Action, d.killFirst = word, verb, word == "restart"
		}
		if !isVerb {
			if err := parseField(word, brokerFields, given, d.setField); err != nil {
				return nil, err
			}
		}
	}
	if action == "" {
		return nil, fmt.Errorf("the fault has no action: add one of %s", strings.Join(actionNames, ", "))
	}
	return d, d.check(action, given)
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
		if d.Action, known = disks[value]; !known {
			return fmt.Errorf("want slow, full or failing%s", config.Hint(value, diskNames))
		}
	}
	return err
}

// allowedFields returns the fields that are valid with the fault's action.
func (d *BrokerFault) allowedFields() []string {
	switch d.Action {
	case Heal:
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
func (d *BrokerFault) check(action string, given map[string]bool) error {
	for _, field := range brokerFields {
		if given[field] && !slices.Contains(d.allowedFields(), field) {
			return fmt.Errorf("%s does not accept %s=", action, field)
		}
	}
	targets := 0
	for _, name := range []string{d.Topic, d.Group, d.Transaction} {
		if name != "" {
			targets++
		}
	}
	switch {
	case d.Action == SlowDisk && d.Delay == 0:
		return fmt.Errorf("disk=slow requires a delay, such as delay=200ms")
	case d.Action == Move && targets != 1:
		return fmt.Errorf("move requires exactly one of topic=, group= and transaction=")
	case d.Action == Rebalance && d.Group == "":
		return fmt.Errorf("rebalance requires group=")
	case given["partition"] && d.Topic == "":
		return fmt.Errorf("partition= requires topic=")
	}
	return nil
}
