package plan

import (
	"slices"
	"strings"

	"barnabas/net/fault"
)

// commonForm is the part of the syntax of barnabas fault that a plan accepts.
const commonForm = "broker=N kill|stop|pause|isolate|disk=full|disk=failing|disk=slow [delay=DURATION] for=DURATION, " +
	"broker=N restart, or API [FIELD=VALUE...]"

// hasCommonFault reports whether the rest of a fault line is in the syntax of barnabas fault. In the
// simulator's own syntax, only a command has an equals sign in its first two words.
func (l *lineScanner) hasCommonFault() bool {
	hasField := slices.ContainsFunc(l.words[:min(2, len(l.words))], func(word string) bool { return strings.Contains(word, "=") })
	return hasField && l.words[0] != RequestFault.String()
}

// commonFault translates the rest of the line into the simulator's own kinds.
func (l *lineScanner) commonFault(f *Fault, brokers int) {
	text := strings.Join(l.words, " ")
	isRequest := text[0] >= 'A' && text[0] <= 'Z'
	if brokers == 1 {
		f.Broker = 1
	}
	for _, word := range l.words {
		if id, isBroker := strings.CutPrefix(word, "broker="); isBroker {
			f.Broker = int32(l.parseUnsigned(id, maxBrokers))
		}
	}
	isRestart := slices.Contains(l.words, "restart")
	l.words, l.form = nil, faultPrefix+commonForm
	if isRequest {
		f.Kind, f.Rule = RequestFault, text
		if _, err := fault.Parse(text); err != nil {
			l.failf("%w", err)
		}
	} else {
		l.commonBrokerFault(f, text, isRestart)
	}
	if f.Broker < 1 || int(f.Broker) > brokers {
		l.failf("the fault needs broker= with a number from 1 to %d, the number of disk lines before it", brokers)
	}
}

func (l *lineScanner) commonBrokerFault(f *Fault, text string, isRestart bool) {
	parsed, err := fault.ParseBrokerFault(text)
	if err != nil {
		l.failf("%w", err)
		return
	}
	switch verb := parsed.Action; {
	case verb == fault.Kill, isRestart:
		f.Kind, f.Down = Crash, parsed.For
	case verb == fault.Stop:
		f.Kind, f.Down = Stop, parsed.For
	case verb == fault.Pause:
		f.Kind, f.For = Pause, parsed.For
	case verb == fault.Isolate:
		f.Kind, f.For, f.Subkind = NetworkPartition, parsed.For, FromAll
	case verb == fault.FullDisk:
		f.Kind, f.For = Full, parsed.For
	case verb == fault.FailingDisk:
		f.Kind, f.For, f.Number = DiskErrors, parsed.For, 1
	case verb == fault.SlowDisk && parsed.Delay > maxDiskLatency:
		f.Kind, f.For = HungDisk, parsed.For
	case verb == fault.SlowDisk:
		f.Kind, f.For, f.Limits.Latency = ThrottleDisk, parsed.For, parsed.Delay
	default:
		l.failf("heal, move and rebalance need a running cluster; a plan has for=, lead and deed instead")
	}
	if !isRestart && (parsed.For <= 0 || parsed.For > maxDuration) {
		l.failf("the fault needs a duration, such as for=2s")
	}
}
