package config

import (
	"fmt"
	"slices"
	"strings"
)

// This file handles configs with a listener prefix. listener.name.outside.ssl.client.auth overrides
// ssl.client.auth on the listener OUTSIDE, and
// listener.name.outside.plain.connections.max.reauth.ms applies to one SASL mechanism of that
// listener.

const listenerNamePrefix = "listener.name."

// listenerOverride is a config with a listener prefix.
type listenerOverride struct {
	scope string // "listener" or "listener.mechanism", in lower case
	entry
	row int // index in the table
}

func (o *listenerOverride) name() string {
	return listenerNamePrefix + o.scope + "." + brokerTable[o.row].Name
}

// splitScope splits listener.name.SCOPE.BASE, where BASE is a known config. Any other name is
// returned as base with an empty scope. The split is by suffix because a listener name may contain
// dots.
func splitScope(name string) (scope, base string) {
	rest, ok := strings.CutPrefix(name, listenerNamePrefix)
	for i := 1; ok && i < len(rest); i++ {
		if rest[i] != '.' {
			continue
		}
		if _, isKafka := findIgnored(rest[i+1:]); isKafka || findRow(rest[i+1:]) >= 0 {
			return strings.ToLower(rest[:i]), rest[i+1:]
		}
	}
	return "", name
}

// splitListenerOverride returns the scope and the row of a config that a listener can override.
func splitListenerOverride(name string) (scope string, row int, ok bool) {
	scope, base := splitScope(name)
	if scope == "" {
		return "", 0, false
	}
	row = findRow(base)
	return scope, row, row >= 0 && brokerTable[row].PerListener
}

// ListenerOf returns the listener, in upper case, for which the name overrides a config, or "".
func ListenerOf(name string) string {
	if scope, _, ok := splitListenerOverride(name); ok {
		return strings.ToUpper(scope)
	}
	return ""
}

// parseListenerOverride parses a config with a listener prefix.
func (s *Settings) parseListenerOverride(p Pair) error {
	scope, row, _ := splitListenerOverride(p.Name)
	v, err := readPair(brokerTable[row].Rule, p)
	if err == nil {
		s.setOverride(listenerOverride{scope: scope, row: row, entry: entry{value: v, origin: p.Origin, isExplicit: true}})
	}
	return err
}

// setOverride adds a listener's config, or replaces its earlier value.
func (s *Settings) setOverride(next listenerOverride) {
	if earlier := s.findOverride(next.scope, next.row); earlier != nil {
		*earlier = next
		return
	}
	s.overrides = append(s.overrides, next)
}

func (s *Settings) findOverride(scope string, row int) *listenerOverride {
	for i := range s.overrides {
		if o := &s.overrides[i]; o.row == row && strings.EqualFold(o.scope, scope) {
			return o
		}
	}
	return nil
}

// listenerValue returns the listener's own value of a config, or else the broker's.
func (s *Settings) listenerValue(listener, name string) value {
	i := rowIndex(name)
	if o := s.findOverride(listener, i); o != nil {
		return o.value
	}
	return s.values[i].value
}

// mechanismValue returns a config's value for one SASL mechanism of a listener: the mechanism's
// override, or else the listener's, or else the broker's value.
func (s *Settings) mechanismValue(listener, mechanism, name string) value {
	if o := s.findOverride(listener+"."+mechanism, rowIndex(name)); o != nil {
		return o.value
	}
	return s.listenerValue(listener, name)
}

// ListenerValue returns the listener's own value of a config, or else the broker's. The config must
// exist.
func (s *Settings) ListenerValue(listener, name string) string {
	return s.listenerValue(listener, name).text
}

// HasOverride reports whether the listener overrides the config.
func (s *Settings) HasOverride(listener, name string) bool {
	return s.findOverride(listener, rowIndex(name)) != nil
}

// OverrideInt returns the listener's own value of a config of type Int, if it has one.
func (s *Settings) OverrideInt(listener, name string) (n int, ok bool) {
	return int(s.listenerValue(listener, name).number), s.HasOverride(listener, name)
}

// AllListeners returns one entry for each listener name that this node opens or dials. The
// controller listener has no address if the node only dials it.
func (s *Settings) AllListeners() (all []Listener) {
	listeners := slices.Concat(s.listeners, s.controllerListeners)
	if len(s.List("controller.listener.names")) > 0 {
		listeners = append(listeners, s.ControllerListener())
	}
	for _, l := range listeners {
		if !slices.ContainsFunc(all, func(other Listener) bool { return other.Name == l.Name }) {
			all = append(all, l)
		}
	}
	return all
}

// mechanismIn reports whether a scope refers to the listener, and which mechanism it names, if any.
func mechanismIn(scope string, l Listener) (mechanism string, ok bool) {
	scope = strings.ToUpper(scope)
	if scope == l.Name {
		return "", true
	}
	return strings.CutPrefix(scope, l.Name+".")
}

// isUsed reports whether any listener of this node reads the config.
func (s *Settings) isUsed(o *listenerOverride) bool {
	return slices.ContainsFunc(s.AllListeners(), func(l Listener) bool {
		mechanism, ok := mechanismIn(o.scope, l)
		return ok && (mechanism == "" || slices.Contains(brokerTable[o.row].Mechanisms, mechanism))
	})
}

// warnUnusedScopes names the configs whose prefix matches no listener or no mechanism. Kafka
// ignores them too, and one file often serves nodes with different listeners, so they are not
// errors.
func (s *Settings) warnUnusedScopes() []Warning {
	var unused, listeners []string
	for _, l := range s.AllListeners() {
		listeners = append(listeners, l.Name)
	}
	for i := range s.overrides {
		if o := &s.overrides[i]; !s.isUsed(o) {
			unused = append(unused, printable(o.name()))
		}
	}
	for _, j := range s.jaas {
		if !slices.Contains(listeners, j.listener) || loginModules[j.mechanism] == "" {
			unused = append(unused, printable(j.pair.Name))
		}
	}
	if len(unused) == 0 {
		return nil
	}
	return []Warning{Warning(fmt.Sprintf(
		"configs ignored because their prefix matches no listener (%s) or no SASL mechanism that reads them: %s",
		strings.Join(listeners, ", "), strings.Join(unused, ", ")))}
}
