package compare

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/sim/plan"
)

// preset has the defaults of a client library.
type preset struct {
	clients        plan.LoadClients
	requestTimeout time.Duration
	groupProtocol  string
	pollRecords    int
	// inFlightWithoutIdempotence replaces clients.MaxInFlight, which is that of an idempotent producer.
	inFlightWithoutIdempotence int
}

var presets = map[string]preset{
	// ProducerConfig and ConsumerConfig of Kafka 4.4.
	"java": {
		clients: plan.LoadClients{
			Linger: 5 * time.Millisecond, BatchBytes: 16384, BufferBytes: 32 << 20, MaxInFlight: 5, DeliveryTimeout: 2 * time.Minute,
			Backoff: 100 * time.Millisecond, MaxBackoff: time.Second, FetchWait: 500 * time.Millisecond, IsIdempotent: true,
		},
		requestTimeout: 30 * time.Second, groupProtocol: "classic", pollRecords: 500, inFlightWithoutIdempotence: 5,
	},
	// CONFIGURATION.md. The client's own request timeout is socket.timeout.ms, and a poll returns one record.
	"librdkafka": {
		clients: plan.LoadClients{
			Linger: 5 * time.Millisecond, BatchBytes: 1_000_000, BufferBytes: 1 << 30, MaxInFlight: 5, DeliveryTimeout: 5 * time.Minute,
			Backoff: 100 * time.Millisecond, MaxBackoff: time.Second, FetchWait: 500 * time.Millisecond,
		},
		requestTimeout: time.Minute, groupProtocol: "classic", pollRecords: 1, inFlightWithoutIdempotence: 1_000_000,
	},
	// defaultCfg of version 1.22. The request timeout is produceTimeout plus requestTimeoutOverhead. A poll
	// has no limit unless the application calls PollRecords, as here.
	"franz-go": {
		clients: plan.LoadClients{
			Linger: 10 * time.Millisecond, BatchBytes: 1_000_012, MaxInFlight: 5,
			Backoff: 250 * time.Millisecond, MaxBackoff: 5 * time.Second, FetchWait: 5 * time.Second, IsIdempotent: true,
		},
		requestTimeout: 20 * time.Second, groupProtocol: "cooperative", pollRecords: 500, inFlightWithoutIdempotence: 1,
	},
}

// clientConfigs has the fields that the clients' configs set, by their names in the Java client.
func clientConfigs(c *plan.LoadClients, m *plan.LoadMembers) map[string]any {
	return map[string]any{
		"linger.ms": &c.Linger, "batch.size": &c.BatchBytes, "buffer.memory": &c.BufferBytes, "delivery.timeout.ms": &c.DeliveryTimeout,
		"max.in.flight.requests.per.connection": &c.MaxInFlight, "enable.idempotence": &c.IsIdempotent,
		"retry.backoff.ms": &c.Backoff, "retry.backoff.max.ms": &c.MaxBackoff,
		"fetch.max.wait.ms": &c.FetchWait, "fetch.min.bytes": &c.FetchMinBytes,
		"max.poll.records": &m.PollRecords, "auto.commit.interval.ms": &m.CommitInterval,
		"heartbeat.interval.ms": &m.Heartbeat, "session.timeout.ms": &m.Session,
	}
}

// configsWithZero are the numeric configs of the clients that may be 0.
var configsWithZero = []string{"linger.ms", "batch.size", "buffer.memory", "delivery.timeout.ms"}

// IsClientConfig reports whether a config is one of the clients, and not of the brokers.
func IsClientConfig(name string) bool {
	return clientConfigs(new(plan.LoadClients), new(plan.LoadMembers))[name] != nil
}

// memberStartSpread is the time over which the members start, which spreads their heartbeats too.
const memberStartSpread = 5 * time.Second

// clients applies the arm's configs to its preset. The members are nil if the groups have none.
func (a *Arm) clients() (*plan.LoadClients, *plan.LoadMembers, error) {
	preset, l := presets[a.Client], &a.Load
	c := &preset.clients
	c.Library, c.FetchMinBytes, c.TransactionLength = a.Client, 1, l.Transactions
	c.IsIdempotent = c.IsIdempotent && acksByName[a.Acks] == -1
	m := &plan.LoadMembers{
		Count: l.Members, Protocol: a.GroupProtocol, Processing: l.Processing, PollRecords: preset.pollRecords,
		JoinAt: l.WarmUp / 5, JoinEvery: memberStartSpread / time.Duration(max(l.Members, 1)),
		CommitInterval: 5 * time.Second, Heartbeat: 3 * time.Second, Session: 45 * time.Second,
	}
	fields, isSet := clientConfigs(c, m), make(map[any]bool)
	for _, text := range a.Configs {
		name, value, _ := strings.Cut(text, "=")
		if err := setField(fields[name], strings.TrimSpace(value), slices.Contains(configsWithZero, name)); err != nil {
			return nil, nil, fmt.Errorf("%s is %q; %w", name, value, err)
		}
		isSet[fields[name]] = true
	}
	if !c.IsIdempotent && !isSet[&c.MaxInFlight] {
		c.MaxInFlight = preset.inFlightWithoutIdempotence
	}
	// Java raises its default delivery timeout to the time of one attempt, and rejects a lower value.
	if attempt := c.Linger + a.RequestTimeout; a.Client == "java" && c.DeliveryTimeout > 0 && c.DeliveryTimeout < attempt {
		if isSet[&c.DeliveryTimeout] {
			return nil, nil, fmt.Errorf("delivery.timeout.ms is %d; Java needs at least %d, which is linger.ms plus --request-timeout",
				c.DeliveryTimeout.Milliseconds(), attempt.Milliseconds())
		}
		c.DeliveryTimeout = attempt
	}
	if a.Client == "franz-go" && c.DeliveryTimeout > 0 && c.DeliveryTimeout < time.Second {
		return nil, nil, fmt.Errorf("delivery.timeout.ms is %d; franz-go needs at least 1000", c.DeliveryTimeout.Milliseconds())
	}
	if l.Members == 0 {
		m = nil
	}
	return c, m, nil
}

// setField parses the value of a client config. It ignores a nil field.
func setField(field any, value string, allowsZero bool) error {
	number, err := strconv.ParseUint(value, 10, 31)
	switch field := field.(type) {
	case *bool:
		if value != "true" && value != "false" {
			return errors.New("want true or false")
		}
		*field = value == "true"
		return nil
	case *int:
		*field = int(number)
	case *time.Duration:
		*field = time.Duration(number) * time.Millisecond
	default:
		return nil
	}
	lowest := uint64(1)
	if allowsZero {
		lowest = 0
	}
	if err != nil || number < lowest {
		return fmt.Errorf("want a number from %d to %d", lowest, math.MaxInt32)
	}
	return nil
}
