package config

import (
	"fmt"
	"slices"
	"strings"
)

// This file handles configs with a listener prefix. listener.name.outside.ssl.client.auth overrides
// ssl.client.auth on the listener OUTSIDE, and listener.name.outside.plain.connections.max.reauth.ms
// applies to one SASL mechanism of that listener.

const ofListenerPrefix = "listener.name."

// ofListener is a config with a listener prefix.
type ofListener struct {
	scope string // "listener" or "listener.mechanism", in lower case
	entry
	row int // index in the table
}

func (o *ofListener) name() string { return ofListenerPrefix + o.scope + "." + table[o.row].Name }

// cutScope splits listener.name.SCOPE.BASE, where BASE is a known config. Any other name is returned
// as base with an empty scope. The split is by suffix because a listener name may contain dots.
func cutScope(name string) (scope, base string) {
	rest, ok := strings.CutPrefix(name, ofListenerPrefix)
	for i := 1; ok && i < len(rest); i++ {
		if rest[i] != '.' {
			continue
		}
		if _, isKafka := findKafka(rest[i+1:]); isKafka || find(rest[i+1:]) >= 0 {
			return strings.ToLower(rest[:i]), rest[i+1:]
		}
	}
	return "", name
}

// cutOfListener returns the scope and the row of a config that a listener can override.
func cutOfListener(name string) (scope string, row int, ok bool) {
	scope, base := cutScope(name)
	if scope == "" {
		return "", 0, false
	}
	row = find(base)
	return scope, row, row >= 0 && table[row].PerListener
}

// ListenerOf returns the listener, in upper case, for which the name overrides a config, or "".
func ListenerOf(name string) string {
	if scope, _, ok := cutOfListener(name); ok {
		return strings.ToUpper(scope)
	}
	return ""
}

// readOfListener parses a config with a listener prefix.
func (s *Settings) readOfListener(p Pair) error {
	scope, row, _ := cutOfListener(p.Name)
	v, err := readPair(table[row].Rule, p)
	if err == nil {
		s.override(ofListener{scope: scope, row: row, entry: entry{value: v, origin: p.Origin, given: true}})
	}
	return err
}

// override adds a listener's config, or replaces its earlier value.
func (s *Settings) override(next ofListener) {
	if earlier := s.scoped(next.scope, next.row); earlier != nil {
		*earlier = next
		return
	}
	s.ofListeners = append(s.ofListeners, next)
}

func (s *Settings) scoped(scope string, row int) *ofListener {
	for i := range s.ofListeners {
		if o := &s.ofListeners[i]; o.row == row && strings.EqualFold(o.scope, scope) {
			return o
		}
	}
	return nil
}

// valueOf returns the listener's own value of a config, or else the broker's.
func (s *Settings) valueOf(listener, name string) value {
	i := place(name)
	if o := s.scoped(listener, i); o != nil {
		return o.value
	}
	return s.values[i].value
}

// mechanismValue is valueOf for a config that one SASL mechanism of the listener can override.
func (s *Settings) mechanismValue(listener, mechanism, name string) value {
	if o := s.scoped(listener+"."+mechanism, place(name)); o != nil {
		return o.value
	}
	return s.valueOf(listener, name)
}

// Of returns the listener's own value of a config, or else the broker's. The config must exist.
func (s *Settings) Of(listener, name string) string { return s.valueOf(listener, name).text }

// HasOwn reports whether the listener overrides the config.
func (s *Settings) HasOwn(listener, name string) bool { return s.scoped(listener, place(name)) != nil }

// OwnInt returns the listener's own value of a config of type Int, if it has one.
func (s *Settings) OwnInt(listener, name string) (n int, ok bool) {
	return int(s.valueOf(listener, name).number), s.HasOwn(listener, name)
}

// AllListeners returns one entry for each listener name that this node opens or dials. The
// controller listener has no address if the node only dials it.
func (s *Settings) AllListeners() (all []Listener) {
	listeners := slices.Concat(s.listeners, s.meeting)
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
func (s *Settings) isUsed(o *ofListener) bool {
	return slices.ContainsFunc(s.AllListeners(), func(l Listener) bool {
		mechanism, ok := mechanismIn(o.scope, l)
		return ok && (mechanism == "" || slices.Contains(table[o.row].Mechanisms, mechanism))
	})
}

// warnOfUnusedScopes names the configs whose prefix matches no listener or no mechanism. Kafka ignores
// them too, and one file often serves nodes with different listeners, so they are not errors.
func (s *Settings) warnOfUnusedScopes() []Warning {
	var unused, listeners []string
	for _, l := range s.AllListeners() {
		listeners = append(listeners, l.Name)
	}
	for i := range s.ofListeners {
		if o := &s.ofListeners[i]; !s.isUsed(o) {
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
