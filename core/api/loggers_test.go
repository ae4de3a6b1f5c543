package api_test

import (
	"slices"
	"strings"
	"testing"

	"barnabas/core/api"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

type levelChange = protocol.IncrementalAlterableConfig

func (r *harness) checkLevel(logger, want string) {
	r.t.Helper()
	if got := r.describeConfig(metadata.ResourceBrokerLogger, "1", logger); got != want+" from 6:" {
		r.t.Errorf("level of %s: got %q, want %s from source 6", logger, got, want)
	}
}

func TestLogLevelsChangeAtRunTimeUntilARestart(t *testing.T) {
	r := newHarness(t)
	logsRequests := func() bool {
		r.logs = nil
		r.request(protocol.NewApiVersionsRequest(), 0)
		return slices.ContainsFunc(r.logs, func(line string) bool { return strings.HasPrefix(line, "ApiVersions v0 from ") })
	}
	r.checkLevel("root", "INFO")
	if logsRequests() {
		t.Error("requests are logged at INFO")
	}
	r.mustAlter(metadata.ResourceBrokerLogger, "1", configOp(opSet, "root", "DEBUG"))
	r.checkLevel("api", "DEBUG")
	if !logsRequests() {
		t.Errorf("requests are not logged at DEBUG: %q", r.logs)
	}
	r.mustAlter(metadata.ResourceBrokerLogger, "1", configOp(opSet, "api", "ERROR"))
	if want := `"User:ANONYMOUS" changed the level of logger api to ERROR`; !slices.Contains(r.logs, want) {
		t.Errorf("log: got %q, want %q", r.logs, want)
	}
	r.checkLevel("root", "DEBUG")
	if logsRequests() {
		t.Error("requests are logged although their component is at ERROR")
	}
	r.mustAlter(metadata.ResourceBrokerLogger, "1", configOp(opDelete, "api", ""))
	r.checkLevel("api", "DEBUG")
	r.crash(false)
	r.start()
	r.checkLevel("root", "INFO")
}

func TestInvalidLogLevelChangesHaveNoEffect(t *testing.T) {
	r := newHarness(t)
	valid := configOp(opSet, "replica", "WARN")
	for _, c := range []struct {
		node   string
		change levelChange
		want   string
	}{
		{"2", configOp(opSet, "root", "WARN"), "INVALID_REQUEST"},
		{"", configOp(opSet, "root", "WARN"), "INVALID_REQUEST"},
		{"1", configOp(opSet, "kafka.server", "WARN"), "INVALID_CONFIG"},
		{"1", configOp(opSet, "process", "WARN"), "INVALID_CONFIG"},
		{"1", configOp(opDelete, "kafka.server", ""), "INVALID_CONFIG"},
		{"1", configOp(opSet, "root", "warn"), "INVALID_CONFIG"},
		{"1", levelChange{Name: "root"}, "INVALID_REQUEST"},
		{"1", configOp(opDelete, "root", ""), "INVALID_REQUEST"},
		{"1", configOp(opAppend, "root", "WARN"), "INVALID_REQUEST"},
		{"1", configOp(opSubtract, "root", "WARN"), "INVALID_REQUEST"},
		{"1", configOp(9, "root", "WARN"), "INVALID_REQUEST"},
		{"1", valid, "INVALID_REQUEST"},
	} {
		if code, text := r.alterConfigs(alterConfigsRequest(metadata.ResourceBrokerLogger, c.node, valid, c.change)); code != c.want {
			t.Errorf("node %q, %v: got %s (%s), want %s", c.node, c.change, code, text, c.want)
		}
	}
	check := func(m *protocol.IncrementalAlterConfigsRequest, want string) {
		t.Helper()
		if code, text := r.alterConfigs(m); code != want {
			t.Errorf("got %s (%s), want %s", code, text, want)
		}
	}
	m := alterConfigsRequest(metadata.ResourceBrokerLogger, "1", valid)
	m.ValidateOnly = true
	check(m, "NONE")
	m.ValidateOnly = false
	r.authorizer = func(_ *wire.Request, a api.Action) bool { return a.Operation != api.OperationAlterConfigs }
	check(m, "CLUSTER_AUTHORIZATION_FAILED")
	r.authorizer = func(_ *wire.Request, a api.Action) bool { return a.Operation != api.OperationDescribeConfigs }
	row := r.request(protocoltest.DescribeConfigs(metadata.ResourceBrokerLogger, "1"), 4).(*protocol.DescribeConfigsResponse).Results[0]
	if row.ErrorCode != protocol.ErrClusterAuthorizationFailed || len(row.Configs) > 0 {
		t.Errorf("unauthorized describe: got %v with %d loggers", row.ErrorCode, len(row.Configs))
	}
	r.authorizer = nil
	m.Resources = append(m.Resources, m.Resources[0])
	check(m, "INVALID_REQUEST")
	r.checkLevel("replica", "INFO")
}

func TestOneRequestAltersLoggersAndBrokerConfigs(t *testing.T) {
	r := newHarness(t)
	m := alterConfigsRequest(metadata.ResourceBrokerLogger, "1", configOp(opSet, "tier", "WARN"))
	m.Resources = append(m.Resources, alterConfigsRequest(metadata.ResourceBroker, "1", configOp(opSet, "log.retention.ms", "7000000")).Resources...)
	rows := r.request(m, 1).(*protocol.IncrementalAlterConfigsResponse).Responses
	if len(rows) != 2 || rows[0].ErrorCode != protocol.ErrNone || rows[1].ErrorCode != protocol.ErrNone {
		t.Fatalf("results: %+v", rows)
	}
	r.checkLevel("tier", "WARN")
	if got := r.describeConfig(metadata.ResourceBroker, "1", "log.retention.ms"); !strings.HasPrefix(got, "7000000 ") {
		t.Errorf("log.retention.ms: got %s", got)
	}
}
