package kafkaenv

import (
	"slices"
	"strings"

	"barnabas/core/config"
)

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
