package fault

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/protocol"
)

// Rule is a parsed request fault.
type Rule struct {
	Text string // the source text

	key         int16 // API key
	client      string
	broker      int32             // -1 for any
	resources   []resourcePattern // the request must name all of them
	partition   int32             // -1 for any
	fault       api.Fault         // Of is not set
	times       int               // maximum number of effects; 0 means unlimited
	every       int               // affects every nth matching request
	probability float64           // the chance of affecting a matching request
	seed        uint64            // for probability
}

// resourcePattern is a resource name in which * matches any characters.
type resourcePattern struct {
	kind api.Resource
	name string
}

var resourceNames = map[api.Resource]string{api.ResourceTopic: "topic", api.ResourceGroup: "group", api.ResourceTransactionalID: "transaction"}

// fields are the keys of a request fault, in the order in which errors list them.
var fields = []string{"topic", "partition", "group", "transaction", "client", "broker", "error", "delay", "lose", "throttle", "times", "every", "chance", "seed"}

// Parse parses a request fault. An error for an unknown word suggests the closest known one.
func Parse(text string) (*Rule, error) {
	words := strings.Fields(text)
	if len(words) == 0 {
		return nil, fmt.Errorf("empty fault: want an API name and an effect, such as Produce topic=orders lose=response")
	}
	if isBrokerFault(words) {
		return nil, errNoWorld
	}
	r := &Rule{Text: strings.Join(words, " "), broker: -1, partition: -1, every: 1, probability: 1}
	var err error
	if r.key, err = parseAPIKey(words[0]); err != nil {
		return nil, err
	}
	given := map[string]bool{}
	for _, word := range words[1:] {
		if err := parseField(word, fields, given, r.setField); err != nil {
			return nil, err
		}
	}
	return r, r.check(given)
}

// fieldAliases maps alternative field names to the canonical ones.
var fieldAliases = map[string]string{"drop": "lose", "latency": "delay"}

// parseField parses one name=value word. It records the field's canonical name in given, and passes
// that name and the value to set.
func parseField(word string, valid []string, given map[string]bool, set func(field, value string) error) error {
	name, value, _ := strings.Cut(word, "=")
	field := cmp.Or(fieldAliases[name], name)
	switch {
	case !slices.Contains(valid, field):
		return fmt.Errorf("unknown field %q%s; valid fields: %s", name, config.Hint(name, valid), strings.Join(valid, ", "))
	case value == "":
		return fmt.Errorf("%s has no value: write %s=…", name, name)
	case given[field]:
		return fmt.Errorf("%s is given twice", field)
	}
	given[field] = true
	if err := set(field, value); err != nil {
		return fmt.Errorf("%s: %w", word, err)
	}
	return nil
}

// parseAPIKey returns the key of a client API by name.
func parseAPIKey(name string) (int16, error) {
	var names []string
	for _, row := range api.Table() {
		described, _ := protocol.APIByKey(row.Key)
		if strings.EqualFold(described.Name, name) {
			return row.Key, nil
		}
		names = append(names, described.Name)
	}
	return 0, fmt.Errorf("unknown API %q%s", name, config.Hint(name, names))
}

func (r *Rule) setField(field, value string) (err error) {
	switch field {
	case "topic":
		r.resources = append(r.resources, resourcePattern{api.ResourceTopic, value})
	case "group":
		r.resources = append(r.resources, resourcePattern{api.ResourceGroup, value})
	case "transaction":
		r.resources = append(r.resources, resourcePattern{api.ResourceTransactionalID, value})
	case "client":
		r.client = value
	case "partition":
		r.partition, err = parseNumber(value, 0)
	case "broker":
		r.broker, err = parseNumber(value, 0)
	case "times":
		var n int32
		n, err = parseNumber(value, 1)
		r.times = int(n)
	case "every":
		var n int32
		n, err = parseNumber(value, 1)
		r.every = int(n)
	case "chance":
		percent, isPercent := strings.CutSuffix(value, "%")
		r.probability, err = strconv.ParseFloat(percent, 64)
		if r.probability /= 100; err != nil || !isPercent || !(r.probability > 0 && r.probability <= 1) {
			return fmt.Errorf("want a percentage such as 10%%")
		}
	case "seed":
		if r.seed, err = strconv.ParseUint(value, 10, 64); err != nil {
			return fmt.Errorf("want an integer >= 0")
		}
	case "error":
		r.fault.Error, err = parseErrorCode(value)
	case "delay":
		r.fault.Delay, err = parseDuration(value)
	case "throttle":
		r.fault.Throttle, err = parseDuration(value)
		r.fault.Throttled = func(response protocol.Message) { throttleField(response).SetInt(r.fault.Throttle.Milliseconds()) }
	case "lose":
		switch value {
		case "request":
			r.fault.Lost = true
		case "response", "answer":
			r.fault.LoseResponse = true
		default:
			return fmt.Errorf("want request or response")
		}
	}
	return err
}

func parseDuration(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < time.Millisecond || d > durationMax {
		return 0, fmt.Errorf("want a duration such as 2s or 500ms")
	}
	return d, nil
}

// durationMax is the largest value of throttle_time_ms.
const durationMax = math.MaxInt32 * time.Millisecond

func parseNumber(text string, least int32) (int32, error) {
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || int32(n) < least {
		return 0, fmt.Errorf("want an integer >= %d", least)
	}
	return int32(n), nil
}

// maxErrorCode is greater than every Kafka error code.
const maxErrorCode = 1000

// parseErrorCode parses a Kafka error by name or number.
func parseErrorCode(text string) (protocol.Error, error) {
	number, err := strconv.ParseInt(text, 10, 16)
	var names []string
	for n := int16(-1); n < maxErrorCode; n++ {
		e := protocol.Error(n)
		if e == protocol.ErrNone || !e.Known() {
			continue
		}
		if strings.EqualFold(e.Name(), text) || err == nil && number == int64(n) {
			return e, nil
		}
		names = append(names, e.Name())
	}
	return 0, fmt.Errorf("unknown error code%s", config.Hint(strings.ToUpper(text), names))
}

// check validates the combination of fields.
func (r *Rule) check(given map[string]bool) error {
	described, _ := protocol.APIByKey(r.key)
	f := &r.fault
	switch {
	case f.Error == protocol.ErrNone && f.Delay == 0 && !f.Lost && !f.LoseResponse && f.Throttle == 0:
		return fmt.Errorf("the fault has no effect: add error=…, delay=…, lose=… or throttle=…")
	case f.Error != protocol.ErrNone && f.Lost:
		return fmt.Errorf("error= cannot be combined with lose=request")
	case f.Throttle > 0 && (f.Lost || f.LoseResponse):
		return fmt.Errorf("throttle= cannot be combined with lose=: the throttle time is sent in the response")
	case f.Throttle > 0 && !throttleField(protocol.NewResponse(r.key)).IsValid():
		return fmt.Errorf("%s responses have no throttle time", described.Name)
	case given["every"] && given["chance"]:
		return fmt.Errorf("every= cannot be combined with chance=")
	case given["seed"] && !given["chance"]:
		return fmt.Errorf("seed= requires chance=")
	case given["partition"] && !given["topic"]:
		return fmt.Errorf("partition= requires topic=")
	}
	for _, t := range r.resources {
		named, partitions := requestNamesResource(r.key, t.kind)
		switch {
		case !named:
			return fmt.Errorf("%s requests do not name a %s", described.Name, resourceNames[t.kind])
		case r.partition >= 0 && t.kind == api.ResourceTopic && !partitions:
			return fmt.Errorf("%s requests name topics but not partitions", described.Name)
		}
	}
	return nil
}
