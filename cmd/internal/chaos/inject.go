package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/clustertest"
)

// fault is a fault of the cluster, one of inputFaults, or the deployment.
type fault = clustertest.Fault

// inputFaults are the kinds that the feeder injects. As faults, they have only an Action.
var inputFaults = []string{"aborts", "redeliveries"}

// defaultFaultDuration applies to brokers and instances. A request fault lasts until the end.
const defaultFaultDuration = 200 * time.Millisecond

func defaultDuration(f fault) time.Duration {
	switch f.Action {
	case zombieAction:
		return defaultTimeout
	case delayedSendAction:
		return minSendDelay
	}
	return defaultFaultDuration
}

func isInputFault(f fault) bool { return slices.Contains(inputFaults, f.Action) }
func isRule(f fault) bool       { return strings.Contains(f.Action, "=") }
func hasWindow(f fault) bool    { return f.Before+f.After != "" }

// isOwnFault reports whether this package injects a fault, and not the cluster.
func isOwnFault(f fault) bool { return isInputFault(f) || f.Action == deployment.Action }

// faultKind returns the word of --faults that selects a fault.
func faultKind(f fault) string {
	switch {
	case isInputFault(f):
		return f.Action
	case strings.Contains(f.Action, "INVALID_RECORD"):
		return "rejects"
	case strings.HasPrefix(f.Action, "Produce ") && strings.Contains(f.Action, "UNKNOWN_SERVER_ERROR"):
		return "sends"
	case isRule(f):
		return "requests"
	case f.Instance != "", f == deployment:
		return "instances"
	}
	return "brokers"
}

// parseInjected parses the values of --inject, which replace --faults.
func (e *experiment) parseInjected(texts []string) error {
	if len(texts) == 0 {
		return nil
	}
	if e.flags.Changed("faults") {
		return cli.Usagef("--inject cannot be combined with --faults")
	}
	e.faults = nil
	for _, text := range texts {
		f, err := parseFault(text)
		if err == nil {
			err = e.validateFault(f)
		}
		if err != nil {
			return cli.Usagef("--inject %q: %v", text, err)
		}
		e.givenFaults, e.faults = append(e.givenFaults, f), append(e.faults, faultKind(f))
	}
	return nil
}

func parseFault(text string) (f fault, err error) {
	var action, names []string
	for word := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(word, "=")
		switch name {
		case "at":
			f.At, err = cli.ParseDuration(value)
		case "for":
			f.For, err = cli.ParseDuration(value)
		case "before":
			f.Before = value
		case "after":
			f.After = value
		case "topic":
			f.Topic = value
		case "instance":
			var number int
			number, err = parsePositive(value)
			f.Instance = instanceName(number)
		case "broker":
			f.Broker, err = parsePositive(value)
		default:
			action = append(action, word)
		}
		if slices.Contains(names, name) {
			err = errors.New("is given twice")
		}
		if err != nil {
			return f, fmt.Errorf("%q: %w", name, err)
		}
		names = append(names, name)
	}
	f.Action = strings.Join(action, " ")
	if err := translateAction(&f); err != nil {
		return f, err
	}
	if isRule(f) && f.Broker > 0 { // a filter of the rule
		f.Action, f.Broker = fmt.Sprintf("%s broker=%d", f.Action, f.Broker), 0
	}
	if isRule(f) && f.Topic != "" {
		f.Action, f.Topic = f.Action+" topic="+f.Topic, ""
	}
	if isRule(f) || hasWindow(f) {
		f.Instance = cmp.Or(f.Instance, clustertest.AnyInstance)
	}
	if !isRule(f) && !isOwnFault(f) {
		f.For = cmp.Or(f.For, defaultDuration(f))
	}
	return f, nil
}

func parsePositive(text string) (int, error) {
	n, err := cli.ParseID(text)
	if err != nil || n < 1 {
		return 0, fmt.Errorf("got %q, want a number of at least 1", text)
	}
	return int(n), nil
}

func (e *experiment) validateFault(f fault) error {
	instance, _ := strconv.Atoi(strings.TrimPrefix(f.Instance, instancePrefix))
	switch {
	case isOwnFault(f) && f != fault{Action: f.Action}:
		return fmt.Errorf("%s takes no options", f.Action)
	case f.Action == "aborts" && !e.canAbortInput():
		return errors.New("aborts needs an --input, and --expect exactly-once")
	case isOwnFault(f):
		return nil
	case instance > e.instances:
		return fmt.Errorf("--instances is only %d", e.instances)
	case isZombie(f) && e.instances < 2:
		return errors.New("another instance must take over, but --instances is only 1")
	case f.Broker > e.brokers:
		return fmt.Errorf("--brokers is only %d", e.brokers)
	case f.At >= maxDuration || f.For > maxDuration-f.At:
		return errors.New("it does not end within an hour")
	}
	return f.Validate()
}

// formatFault is the inverse of parseFault.
func formatFault(f fault) string {
	words := []string{f.Action}
	if f.Delay > 0 {
		words = []string{"disk=slow", "delay=" + f.Delay.String()}
	}
	add := func(isSet bool, name string, value any) {
		if isSet {
			words = append(words, fmt.Sprintf("%s=%v", name, value))
		}
	}
	instance, hasInstance := strings.CutPrefix(f.Instance, instancePrefix)
	add(f.Broker > 0, "broker", f.Broker)
	add(hasInstance, "instance", instance)
	add(f.Before != "", "before", f.Before)
	add(f.After != "", "after", f.After)
	add(f.Topic != "", "topic", f.Topic)
	add(f.At > 0, "at", f.At)
	add(f.For > 0 && (isRule(f) || f.For != defaultDuration(f)), "for", f.For)
	return strings.Join(words, " ")
}

func formatFaults(faults []fault) (all []string) {
	for _, f := range faults {
		all = append(all, formatFault(f))
	}
	return all
}
