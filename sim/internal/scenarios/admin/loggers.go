package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// The model of a broker's loggers (KIP-412): each has its own level or that of the root logger, until the
// broker restarts.

const (
	loggerResource = 8
	rootLogger     = "root"
)

func playLoggers(r *scenario.Run) {
	initial := describeLoggers(r, 1)
	names := sortedKeys(initial)
	levels := make(map[int32]map[string]string)
	for range 12 {
		id := scenario.Pick(r, r.Brokers()...)
		if levels[id] == nil {
			levels[id] = map[string]string{rootLogger: initial[rootLogger]}
		}
		changeLoggers(r, id, names, levels[id])
		if r.OneIn(10) {
			r.Restart(id)
			delete(levels, id)
		}
		for _, id := range r.Brokers() {
			want := make(map[string]string)
			for _, name := range names {
				want[name] = cmp.Or(levels[id][name], levels[id][rootLogger], initial[rootLogger])
			}
			scenario.Same(r, fmt.Sprint("log levels of broker ", id), describeLoggers(r, id), want)
		}
	}
	checkBadLoggers(r, scenario.Pick(r, slices.DeleteFunc(names, func(name string) bool { return name == rootLogger })...))
}

func describeLoggers(r *scenario.Run, id int32) map[string]string {
	request := protocoltest.DescribeConfigs(loggerResource, strconv.Itoa(int(id)))
	response := scenario.Call[*protocol.DescribeConfigsResponse](r.To(id), request, r.Version(request, 0, scenario.Latest))
	r.Expect(response)
	levels := make(map[string]string)
	for _, c := range response.Results[0].Configs {
		levels[c.Name] = c.Value.Value
	}
	return levels
}

// changeLoggers sets or deletes a few levels, or only validates that.
func changeLoggers(r *scenario.Run, id int32, names []string, levels map[string]string) {
	var changes []string
	for _, name := range distinct(append(chooseFew(r, names, 3), scenario.Pick(r, rootLogger, names[0]))) {
		level := scenario.Pick(r, "TRACE", "DEBUG", "INFO")
		if name != rootLogger && r.OneIn(3) {
			level = ""
		}
		changes = append(changes, name, level)
	}
	request := protocoltest.IncrementalAlterConfigs(loggerResource, strconv.Itoa(int(id)), changes...)
	request.ValidateOnly = r.OneIn(5)
	r.Step("set the log levels %q on broker %d, validate only: %t", changes, id, request.ValidateOnly)
	r.Expect(scenario.Call[protocol.Message](r.To(id), request, r.Version(request, 0, scenario.Latest)))
	for i := 0; i < len(changes) && !request.ValidateOnly; i += 2 {
		levels[changes[i]] = changes[i+1]
	}
}

// checkBadLoggers sends changes that begin with a valid one, which must not apply.
func checkBadLoggers(r *scenario.Run, name string) {
	set := func(changes ...string) *protocol.IncrementalAlterConfigsRequest {
		return protocoltest.IncrementalAlterConfigs(loggerResource, "1", append([]string{name, "ERROR"}, changes...)...)
	}
	appended, null, twice, other := set(rootLogger, "INFO"), set(rootLogger, "INFO"), set(), set()
	appended.Resources[0].Configs[1].ConfigOperation = 2
	null.Resources[0].Configs[1].Value = protocol.NullString{}
	twice.Resources = slices.Repeat(twice.Resources, 2)
	other.Resources[0].ResourceName = "2"
	before := describeLoggers(r, 1)
	expect := func(code protocol.Error, requests ...protocol.Message) {
		for i, request := range requests {
			r.Step("send case %d of the logger requests that must return %v", i, code)
			r.Expect(scenario.Call[protocol.Message](r.To(1), request, scenario.Latest), code)
			scenario.Same(r, "log levels", describeLoggers(r, 1), before)
		}
	}
	expect(protocol.ErrInvalidRequest, appended, null, twice, other, set(name, "INFO"), set(rootLogger, ""),
		protocoltest.DescribeConfigs(loggerResource, "2"))
	expect(protocol.ErrInvalidConfig, set("kafka.no.Such", "INFO"), set(rootLogger, "LOUD"))
}
