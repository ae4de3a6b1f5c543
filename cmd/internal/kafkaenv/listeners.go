package kafkaenv

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strings"

	"barnabas/core/config"
)

// addressConfigs set the address of old brokers, which had no listeners config.
var addressConfigs = []string{"advertised.host.name", "advertised.port", "host.name", "port"}

// readAddressConfigs converts addressConfigs to a plaintext listener, unless listeners are given.
func (r *reader) readAddressConfigs() {
	if r.value("listeners") != "" || r.value("advertised.listeners") != "" {
		return
	}
	old, origin := make(map[string]string), ""
	for _, variable := range slices.Sorted(maps.Keys(r.unread)) {
		if name := configName(variable); slices.Contains(addressConfigs, name) && r.unread[variable] != "" {
			old[name], origin = strings.TrimSpace(r.take(variable)), variable
		}
	}
	if origin == "" {
		return
	}
	host, port := old["host.name"], cmp.Or(old["port"], "9092")
	r.set("listeners", "PLAINTEXT://"+net.JoinHostPort(host, port), origin)
	host, port = cmp.Or(old["advertised.host.name"], host), cmp.Or(old["advertised.port"], port)
	r.set("advertised.listeners", "PLAINTEXT://"+net.JoinHostPort(host, port), origin)
}

// completeListeners applies two rules of the images and of Kafka: without listeners, the broker
// binds the advertised ports on all interfaces, and an empty advertised host is the machine's name.
func (r *reader) completeListeners() {
	advertised := r.find("advertised.listeners")
	var bound []string
	for _, listener := range splitList(advertised.Value) {
		name, address, _ := strings.Cut(listener, "://")
		bound = append(bound, name+"://:"+address[strings.LastIndexByte(address, ':')+1:])
	}
	if advertised.Origin.Source == config.FromEnvironment {
		r.setDefault("listeners", strings.Join(bound, ","), advertised.Origin.Name)
	}
	if strings.Contains(advertised.Value, "://:") {
		advertised.Value = strings.ReplaceAll(advertised.Value, "://:", "://"+r.Hostname+":")
		r.Pairs = append(r.Pairs, advertised)
	}
}

// listeners returns the names and protocols of the listeners that the node opens or dials. It
// tolerates malformed configs, which config.Parse reports later.
func (r *reader) listeners() (all []config.Listener) {
	protocols := make(map[string]string)
	for _, entry := range splitList(strings.ToUpper(r.value("listener.security.protocol.map"))) {
		name, protocol, _ := strings.Cut(entry, ":")
		protocols[name] = protocol
	}
	for _, listener := range splitList(strings.ToUpper(r.value("listeners") + "," + r.value("controller.listener.names"))) {
		name, _, _ := strings.Cut(listener, "://")
		protocol, isMapped := protocols[name]
		if !isMapped {
			protocol = name
		}
		if l := (config.Listener{Name: name, Protocol: config.Protocol(protocol)}); !slices.Contains(all, l) {
			all = append(all, l)
		}
	}
	return all
}

// listenerConfig returns the name of a config with a listener prefix.
func listenerConfig(l config.Listener, name string) string {
	return strings.ToLower("listener.name." + l.Name + "." + name)
}
