package api

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// This file verifies changes of listener configs and paths on the broker that receives the request,
// before the controller commits them. Only that broker can tell whether a key store exists and
// opens there.

// brokerChange is what a request changes for one broker, or for all brokers ("").
type brokerChange struct {
	broker   string
	replaces bool // configs that the request does not name are deleted
	configs  []protocol.IncrementalAlterableConfig
}

// Operations of IncrementalAlterConfigs.
const (
	configSet      = 0
	configDelete   = 1
	configAppend   = 2
	configSubtract = 3
)

func incrementalBrokerChanges(m *protocol.IncrementalAlterConfigsRequest) (changes []brokerChange) {
	for i := range m.Resources {
		if r := &m.Resources[i]; r.ResourceType == metadata.ResourceBroker {
			changes = append(changes, brokerChange{broker: r.ResourceName, configs: r.Configs})
		}
	}
	return changes
}

func legacyBrokerChanges(m *protocol.AlterConfigsRequest) (changes []brokerChange) {
	for i := range m.Resources {
		if r := &m.Resources[i]; r.ResourceType == metadata.ResourceBroker {
			change := brokerChange{broker: r.ResourceName, replaces: true}
			for _, c := range r.Configs {
				change.configs = append(change.configs, protocol.IncrementalAlterableConfig{Name: c.Name, Value: c.Value})
			}
			changes = append(changes, change)
		}
	}
	return changes
}

// rejectedChanges holds the reasons by broker resource name.
type rejectedChanges map[string]error

func (r rejectedChanges) errorFor(kind int8, name string) error {
	if err := r[name]; err != nil && kind == metadata.ResourceBroker {
		return fmt.Errorf("%w: %w", protocol.ErrInvalidConfig, err)
	}
	return nil
}

// verifyBrokerChanges calls then with the changes that would not take effect on this broker. It
// reads no file for a client that lacks the AlterConfigs permission.
func (h *Handlers) verifyBrokerChanges(r *wire.Request, changes []brokerChange, then func(rejectedChanges)) {
	if h.options.VerifySettings == nil || len(changes) == 0 || !h.isClusterAuthorized(r, OperationAlterConfigs) && h.OnDryRun == nil {
		then(nil)
		return
	}
	rejected := rejectedChanges{}
	var own, defaults *brokerChange
	for i := range changes {
		c := &changes[i]
		switch rejected[c.broker] = errors.Join(h.checkListenerNames(c), h.checkCordonedLogDirs(c)); c.broker {
		case strconv.Itoa(int(h.options.Self)):
			own = c
		case "":
			defaults = c
		}
	}
	// The controller accepts or rejects each resource separately, so each must be valid without the
	// other.
	var brokers []string
	var candidates []*config.Settings
	for _, c := range []*brokerChange{own, defaults} {
		if c != nil && rejected[c.broker] == nil {
			brokers, candidates = append(brokers, c.broker), append(candidates, h.configAfter(c))
		}
	}
	h.env.Work.Do(func(int) {
		for i, candidate := range candidates {
			rejected[brokers[i]] = h.options.VerifySettings(candidate)
		}
	}).Then(func(task.Done, error) { then(rejected) })
}

// checkListenerNames rejects a value for a listener that this broker lacks, and a TLS config for
// another live broker, whose files cannot be verified here.
func (h *Handlers) checkListenerNames(c *brokerChange) error {
	id, err := strconv.ParseInt(c.broker, 10, 32)
	if err != nil {
		return nil //nolint:nilerr // the default for all brokers, or a name that the controller rejects
	}
	target, isBroker := h.image().Brokers.Get(int32(id))
	isSelf, listeners := int32(id) == h.options.Self, h.options.Settings().AllListeners()
	for _, change := range c.configs {
		listener := config.ListenerOf(change.Name)
		isTLS := strings.HasPrefix(change.Name, "ssl.") || strings.Contains(change.Name, ".ssl.")
		switch {
		case change.ConfigOperation == configDelete || !config.IsDynamic(change.Name):
		case isSelf && listener != "" && !slices.ContainsFunc(listeners, func(l config.Listener) bool { return l.Name == listener }):
			return fmt.Errorf("%q: broker %d has no listener %q", change.Name, id, listener)
		case !isSelf && isTLS && isBroker && !target.Fenced:
			return fmt.Errorf("%q: send the request to broker %d, which must verify the change", change.Name, id)
		}
	}
	return nil
}

// checkCordonedLogDirs rejects a path that is not this broker's data directory. The paths of other
// brokers are unknown here.
func (h *Handlers) checkCordonedLogDirs(c *brokerChange) error {
	for _, change := range c.configs {
		isAdded := change.ConfigOperation == configSet || change.ConfigOperation == configAppend
		value := strings.TrimSpace(change.Value.Value)
		switch {
		case change.Name != config.CordonedLogDirs || !isAdded || c.broker == "":
		case c.broker == strconv.Itoa(int(h.options.Self)):
			entries := h.configAfter(c).List(config.CordonedLogDirs)
			return config.CheckCordonedLogDirs(entries, h.replicas.Directory().Path(), h.options.Settings().DataDir())
		case value != "" && value != "*":
			return fmt.Errorf("%s: use *, or send the request to broker %s, which must verify the path", change.Name, c.broker)
		}
	}
	return nil
}

// configAfter returns this broker's config as it would be after the change.
func (h *Handlers) configAfter(c *brokerChange) *config.Settings {
	current := h.options.Settings()
	layer := func(broker string) func(string) (string, bool) {
		return func(name string) (string, bool) {
			stored, isStored := h.image().BrokerSetting(broker, name)
			if broker != c.broker {
				return stored, isStored
			}
			i := slices.IndexFunc(c.configs, func(a protocol.IncrementalAlterableConfig) bool { return a.Name == name })
			if i < 0 {
				return stored, isStored && !c.replaces
			}
			value := c.configs[i].Value.Value
			switch c.configs[i].ConfigOperation {
			case configDelete:
				return "", false
			case configAppend:
				value = strings.Join(append(current.ListValues(name), value), ",")
			case configSubtract:
				removed := strings.Split(strings.ReplaceAll(value, " ", ""), ",")
				value = strings.Join(slices.DeleteFunc(current.ListValues(name), func(w string) bool { return slices.Contains(removed, w) }), ",")
			}
			return value, true
		}
	}
	return current.With(layer(strconv.Itoa(int(h.options.Self))), layer(""))
}
