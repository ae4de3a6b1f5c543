package core

import (
	"fmt"
	"strconv"
	"strings"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// RequestsHeldMax is how many requests of one connection a broker reads ahead of its responses.
const RequestsHeldMax = 64

// listener is an open listener for clients and other brokers.
type listener struct {
	config.Listener
	socket env.Listener
}

// listen opens the listeners. Each connection records the index of its listener.
func (b *Broker) listen(t *task.Task) error {
	options := env.ConnOptions{
		FrameBytesMax: b.options.Settings.Int("socket.request.max.bytes"), FramesHeldMax: RequestsHeldMax,
		Inspect:    wire.NewInspect(b.env.Work, b.options.Settings.Long("decompressed.max.bytes"), b.env.Knobs, &b.clusterSize),
		TryInspect: wire.NewTryInspect(b.env.Knobs, &b.clusterSize),
	}
	for i, l := range b.options.Listeners {
		mapping, err := b.principalMapping(l.Name)
		if err != nil {
			return err
		}
		if l.Protocol == config.TLS {
			b.server.SetPrincipalMapping(i, mapping)
		}
		options.Listener = l.Name
		unauthenticated, gate := b.saslConfig(l, options)
		b.server.SetSASL(i, gate)
		open, err := b.env.Network.Listen(l.Address, unauthenticated, b.server.Accept(i)).Wait(t)
		if err != nil {
			return err
		}
		b.listeners = append(b.listeners, listener{l, open})
	}
	return nil
}

// principalMapping returns the listener's rules for deriving principals from client certificates.
func (b *Broker) principalMapping(listener string) (*security.PrincipalMapper, error) {
	const name = "ssl.principal.mapping.rules"
	m, err := security.ParsePrincipalMapper(b.options.Settings.ListenerValue(listener, name))
	if err != nil {
		return nil, fmt.Errorf("listener %s: %s: %w", listener, name, err)
	}
	return m, nil
}

// endpoint returns the listener's advertised endpoint. If none is configured, known is false and
// the result is the bound address, with the host name in place of a wildcard. The address that a
// client connected to may then be a better choice.
func (l *listener) endpoint(machine string) (at protocol.BrokerEndpoint, known bool) {
	host, port := splitAddress(l.socket.Address())
	if host == "" || host == "0.0.0.0" || host == "::" {
		host = machine
	}
	if l.Advertised != "" {
		listened := port
		if host, port = splitAddress(l.Advertised); port == 0 {
			port = listened
		}
	}
	return protocol.BrokerEndpoint{Name: l.Name, Host: host, Port: uint16(port), SecurityProtocol: l.Protocol.Number()}, l.Advertised != ""
}

// endpointForClient returns a broker's endpoint on the listener that the client connected to. Other
// brokers may not have that listener.
func (b *Broker) endpointForClient(broker *metadata.Broker, client *wire.Connection) (at protocol.BrokerEndpoint, has bool) {
	if broker.ID != b.self {
		listener := client.Listener()
		if mutant.On(mutant.FirstListenerTold) {
			listener = 0
		}
		return b.endpointOf(broker, listener)
	}
	at, known := b.listeners[client.Listener()].endpoint(b.options.Host)
	if !known {
		host, port := splitAddress(client.LocalAddress())
		at.Host, at.Port = host, uint16(port)
	}
	return at, true
}

// isRemotePlaintext reports whether the connection is unencrypted and comes from another host.
func (b *Broker) isRemotePlaintext(client *wire.Connection) bool {
	from, _ := splitAddress(client.RemoteAddress())
	to, _ := splitAddress(client.LocalAddress())
	return from != to && !b.listeners[client.Listener()].Protocol.HasTLS()
}

// interBrokerAddress returns another broker's address on the inter-broker listener.
func (b *Broker) interBrokerAddress(id int32) (address string, has bool) {
	broker, ok := b.image.Brokers.Get(id)
	if !ok {
		return "", false
	}
	at, has := b.endpointOf(broker, b.options.Settings.InterBroker())
	return joinAddress(at.Host, int32(at.Port)), has
}

// endpointOf returns another broker's endpoint with the same name as the given local listener.
//
// Names can be ambiguous: early releases registered all listeners as PLAINTEXT, and any broker may
// have two with one name. If all are called PLAINTEXT, the listeners of both brokers are assumed to
// be in the same order.
func (b *Broker) endpointOf(broker *metadata.Broker, listener int) (found protocol.BrokerEndpoint, has bool) {
	named, plain := 0, 0
	for _, e := range broker.EndPoints {
		if e.Name == string(config.Plaintext) {
			plain++
		}
		if e.Name == b.listeners[listener].Name {
			found = e
			named++
		}
	}
	isNameless := plain == len(broker.EndPoints) && (plain > 1 || plain == 1 && !b.hasListener(string(config.Plaintext)))
	switch {
	case named == 1 && !isNameless:
		return found, true
	case isNameless && listener < plain:
		return broker.EndPoints[listener], true
	case isNameless:
		return broker.EndPoints[0], true
	}
	return found, named > 0
}

func (b *Broker) hasListener(name string) bool {
	for i := range b.listeners {
		if b.listeners[i].Name == name {
			return true
		}
	}
	return false
}

// withDialListener returns e with a network whose outgoing connections use the named listener's
// settings.
func withDialListener(e env.Env, listener string) env.Env {
	e.Network = listenerNetwork{e.Network, listener}
	return e
}

// listenerNetwork tags outgoing connections with a listener name.
type listenerNetwork struct {
	env.Network
	listener string
}

// Dial connects with the listener name set in the options.
func (o listenerNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	options.Listener = o.listener
	return o.Network.Dial(address, options, handler)
}

// splitAddress splits host:port at the last colon, and removes the brackets of an IPv6 host.
func splitAddress(address string) (host string, port int32) {
	i := strings.LastIndexByte(address, ':')
	if i < 0 {
		return address, -1
	}
	n, err := strconv.ParseInt(address[i+1:], 10, 32)
	if err != nil {
		return address, -1
	}
	return strings.Trim(address[:i], "[]"), int32(n)
}

// joinAddress is the inverse of splitAddress.
func joinAddress(host string, port int32) string {
	if strings.ContainsRune(host, ':') {
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(int(port))
}
