package api

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// loggers serves the BROKER_LOGGER config resource of one node (KIP-412). Its configs are the levels
// of the loggers. They are not in the metadata, so a change applies to this node until it restarts.
type loggers struct {
	levels *event.Levels
	log    event.Logger
	self   int32
}

// sourceBrokerLogger is Kafka's DYNAMIC_BROKER_LOGGER_CONFIG.
const sourceBrokerLogger = 6

func (h *Handlers) loggers() loggers { return loggers{h.options.LogLevels, h.env.Log, h.options.Self} }

func (l loggers) checkNode(name string) error {
	if name != strconv.Itoa(int(l.self)) {
		return fmt.Errorf("%w: node %d does not have the loggers of node %.100q", protocol.ErrInvalidRequest, l.self, name)
	}
	return nil
}

// describe returns the effective level of each requested logger.
func (l loggers) describe(g *Guard, r *wire.Request, m *protocol.DescribeConfigsResource) protocol.DescribeConfigsResult {
	row := protocol.DescribeConfigsResult{ResourceType: m.ResourceType, ResourceName: m.ResourceName}
	err := g.checkConfigs(r, OperationDescribeConfigs, m.ResourceType, m.ResourceName)
	if err == nil {
		err = l.checkNode(m.ResourceName)
	}
	if row.ErrorCode, row.ErrorMessage = errorCode(err); err != nil {
		return row
	}
	for _, name := range event.Loggers() {
		if len(m.ConfigurationKeys) == 0 || slices.Contains(m.ConfigurationKeys, name) {
			row.Configs = append(row.Configs, protocol.DescribeConfigsResourceResult{
				Name: name, Value: protocol.String(l.levels.Level(name).String()), ConfigSource: sourceBrokerLogger,
			})
		}
	}
	return row
}

// errAltered is the result of a logger resource that was altered. It keeps the resource from being
// forwarded to the controller, and rejectIncrementalAlterConfigs reports it as a success.
var errAltered = errors.New("the log levels were altered")

// alterer returns a function that applies all or none of the changes of one resource of m, and
// returns errAltered or the reason. The client must be authorized.
func (l loggers) alterer(r *wire.Request, m *protocol.IncrementalAlterConfigsRequest) func(item int) error {
	count := make(map[string]int)
	for i := range m.Resources {
		if m.Resources[i].ResourceType == metadata.ResourceBrokerLogger {
			count[m.Resources[i].ResourceName]++
		}
	}
	return func(item int) error {
		resource := &m.Resources[item]
		if count[resource.ResourceName] > 1 {
			return fmt.Errorf("%w: resource %.100q appears more than once in the request", protocol.ErrInvalidRequest, resource.ResourceName)
		}
		if err := l.checkNode(resource.ResourceName); err != nil {
			return err
		}
		if err := checkLevelChanges(resource.Configs); err != nil {
			return err
		}
		if !m.ValidateOnly {
			l.apply(r, resource.Configs)
		}
		return errAltered
	}
}

// checkLevelChanges returns Kafka's error code for the first invalid change. It ends early on a long
// list, because each valid change names another logger.
func checkLevelChanges(changes []protocol.IncrementalAlterableConfig) error {
	for i, c := range changes {
		isDelete := c.ConfigOperation == configDelete
		switch {
		case slices.ContainsFunc(changes[:i], func(other protocol.IncrementalAlterableConfig) bool { return other.Name == c.Name }):
			return fmt.Errorf("%w: logger %q appears more than once", protocol.ErrInvalidRequest, c.Name)
		case !isDelete && c.ConfigOperation != configSet:
			return fmt.Errorf("%w: a log level can only be set or deleted", protocol.ErrInvalidRequest)
		case !isDelete && !c.Value.Valid:
			return fmt.Errorf("%w: the level of logger %.100q is null", protocol.ErrInvalidRequest, c.Name)
		case isDelete && c.Name == event.Root:
			return fmt.Errorf("%w: the level of the root logger cannot be deleted", protocol.ErrInvalidRequest)
		}
		err := event.CheckLogger(c.Name)
		if err == nil && !isDelete {
			_, err = event.ParseLevel(c.Value.Value)
		}
		if err != nil {
			return fmt.Errorf("%w: %w", protocol.ErrInvalidConfig, err)
		}
	}
	return nil
}

// apply applies valid changes.
func (l loggers) apply(r *wire.Request, changes []protocol.IncrementalAlterableConfig) {
	for _, c := range changes {
		name := strings.Clone(c.Name) // the name points into the request's frame
		if level, _ := event.ParseLevel(c.Value.Value); c.ConfigOperation == configSet {
			l.levels.Set(name, level)
		} else {
			l.levels.Unset(name)
		}
		event.ProcessLogLevelChanged.Logf(l.log, "%.256q changed the level of logger %s to %v",
			r.Client().Principal.String(), name, l.levels.Level(name))
	}
}

// ServeControllerLoggers serves a request on a controller listener if its only resource is a
// BROKER_LOGGER, and reports whether it did. Every node serves these, not only the active
// controller. As in Kafka, a change requires ClusterAction here, and AlterConfigs on a client
// listener.
func ServeControllerLoggers(levels *event.Levels, log event.Logger, self int32, g *Guard, r *wire.Request) bool {
	l := loggers{levels, log, self}
	switch m := r.Message.(type) {
	case *protocol.DescribeConfigsRequest:
		if len(m.Resources) != 1 || m.Resources[0].ResourceType != metadata.ResourceBrokerLogger {
			return false
		}
		r.Respond(&protocol.DescribeConfigsResponse{Results: []protocol.DescribeConfigsResult{l.describe(g, r, &m.Resources[0])}}, nil)
		return true
	case *protocol.IncrementalAlterConfigsRequest:
		if len(m.Resources) != 1 || m.Resources[0].ResourceType != metadata.ResourceBrokerLogger {
			return false
		}
		err := g.check(r, OperationClusterAction, ResourceCluster, ClusterName)
		if err == nil {
			err = l.alterer(r, m)(0)
		}
		r.Respond(rejectIncrementalAlterConfigs(m, err), nil)
		return true
	}
	return false
}
