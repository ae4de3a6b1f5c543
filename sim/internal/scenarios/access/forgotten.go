package access

// In the forgotten scenario, brokers restart with random subsets of their protective configs, on their
// own disks or on new ones. An absent config must weaken no protection (rule S60).

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/storage"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// protective is a config whose value a start keeps, if the default would protect less.
type protective struct {
	name, standard string
	stronger       []string
	weaker         []string
}

func protectiveConfigs() []protective {
	return []protective{
		{"log.retention.ms", "", []string{"-1", "6048000000"}, []string{"86400000"}},
		{"log.retention.bytes", "-1", nil, []string{"1000000000"}},
		{"log.cleaner.min.compaction.lag.ms", "0", []string{"1000", "86400000"}, nil},
		{"log.cleaner.delete.retention.ms", "86400000", []string{"86400001"}, []string{"86399999"}},
		{"log.cleanup.policy", "delete", []string{"compact", "compact,delete"}, nil},
		{"offsets.retention.minutes", "10080", []string{"10081"}, []string{"10079"}},
		{"log.message.timestamp.type", "CreateTime", []string{"LogAppendTime"}, nil},
		{"log.cleaner.enable", "true", []string{"false"}, nil},
	}
}

func authorizerSetting() plan.Setting {
	return plan.Setting{Name: "authorizer.class.name", Value: config.StandardAuthorizer}
}

func forgottenSetup(d *scenario.Draws) scenario.Setup {
	s := scenario.Setup{Brokers: 1}
	if !d.OneIn(3) {
		s = scenario.Setup{Brokers: 3, Voters: 1, Apart: true, NodeSettings: map[int32][]plan.Setting{1: {authorizerSetting()}}}
	}
	if d.OneIn(2) { // Kafka's sample file has this line, which log.retention.ms overrides
		s = s.With("log.retention.hours", "168")
	}
	return s.With("super.users", "User:ANONYMOUS")
}

// brokerRun is what the model knows about a broker's latest successful start.
type brokerRun struct {
	values        map[string]string // given or kept
	hasAuthorizer bool
	hasConsent    bool // to run without an authorizer
	ignoresACLs   bool // it has started beside ACLs without an authorizer
}

type forgottenModel struct {
	*scenario.Run
	runs    map[int32]brokerRun
	hasACLs bool
}

func playForgotten(r *scenario.Run) {
	m := &forgottenModel{Run: r, runs: map[int32]brokerRun{}}
	for range 10 {
		id := scenario.Pick(r, r.Brokers()...)
		if r.OneIn(3) {
			m.changeACLs()
		}
		if len(r.Nodes()) > 1 && !m.hasACLs && m.runs[m.other(id)].hasAuthorizer && r.OneIn(2) {
			m.createACLsWithout(id)
		} else {
			r.End(id)
		}
		m.start(id, m.loseRecord(id))
	}
}

// other returns the second broker of a cluster.
func (m *forgottenModel) other(id int32) int32 { return m.Brokers()[0] + m.Brokers()[1] - id }

func forgottenACL() acl { return aclFor("ann", allow, onCluster(opDescribe)) }

// changeACLs creates or deletes the only ACL. It cannot be created while a running broker would ignore it.
func (m *forgottenModel) changeACLs() {
	to, isEnforced := m.Brokers()[0], true
	for _, id := range m.Serving() {
		if isEnforced = isEnforced && m.runs[id].hasAuthorizer; m.runs[id].hasAuthorizer {
			to = id
		}
	}
	m.Step("change the ACLs through broker %d; the model has %+v", to, m.runs)
	create := &protocol.CreateAclsRequest{Creations: []acl{forgottenACL()}}
	switch {
	case !m.hasACLs && isEnforced:
		m.Expect(scenario.Call[protocol.Message](m.To(to), create, scenario.Latest))
		m.hasACLs = true
	case !m.hasACLs:
		m.Expect(scenario.Call[protocol.Message](m.To(to), create, scenario.Latest), protocol.ErrSecurityDisabled)
	case m.runs[to].hasAuthorizer:
		remove := &protocol.DeleteAclsRequest{Filters: []aclFilter{filterFor(forgottenACL())}}
		m.Expect(scenario.Call[protocol.Message](m.To(to), remove, scenario.Latest))
		m.hasACLs = false
	}
	m.AwaitMetadata()
}

// createACLsWithout creates an ACL while the broker is fenced, and leaves it without a process. A broker
// that would ignore the ACL must exit once it learns of it.
func (m *forgottenModel) createACLsWithout(id int32) {
	run := m.runs[id]
	if run.hasAuthorizer || run.ignoresACLs || m.OneIn(2) {
		m.End(id)
		m.Settle()
		m.changeACLs()
		return
	}
	m.Cut(id)
	m.Settle()
	m.changeACLs()
	pending := fmt.Sprintf("broker %d keeps running without an authorizer", id)
	m.AllowExit(id, func(error) { pending = "" })
	m.Mend()
	m.Within(scenario.RecoveryTimeout, func() string { return pending })
}

// loseRecord may take the record of its last run from a broker that is down. It returns the run that
// must decide the next start.
func (m *forgottenModel) loseRecord(id int32) brokerRun {
	const file = "data/" + storage.LastRunFile
	earlier, isCluster := m.runs[id], len(m.Nodes()) > 1
	switch n := m.Below(8); {
	case n == 0:
		m.Step("broker %d loses %s", id, file)
		m.Disk(id).Remove(file)
	case n == 1:
		m.Step("%s of broker %d is corrupt", file, id)
		m.Disk(id).Flip(file, int64(m.Below(16)))
	case n == 2 && isCluster:
		m.Step("broker %d gets a new disk", id)
		m.Settle()
		m.Wipe(id)
	case n == 3 && isCluster:
		m.Step("broker %d is unregistered, and joins as a new one", id)
		m.Settle()
		m.Expect(scenario.CallController[protocol.Message](m.Run, &protocol.UnregisterBrokerRequest{BrokerId: id}, 0))
		m.Wipe(id)
		earlier = m.runs[m.other(id)]
		earlier.ignoresACLs = false
	default:
		return earlier
	}
	earlier.hasConsent = false // it applies only to the directory for which it was given
	return earlier
}

// start starts a broker with random configs until it accepts them, and checks those in effect.
func (m *forgottenModel) start(id int32, earlier brokerRun) {
	for {
		next, settings := m.chooseConfigs(earlier)
		needsAuthorizer := earlier.hasAuthorizer || m.hasACLs && !earlier.ignoresACLs
		hasNewConsent := next.hasConsent && !earlier.hasConsent
		m.Step("broker %d starts with %v after %+v (ACLs: %t)", id, settings, earlier, m.hasACLs)
		m.Reconfigure(id, settings...)
		if !needsAuthorizer || next.hasAuthorizer || hasNewConsent {
			m.Start(id)
			m.Calm()
			m.runs[id] = next
			m.checkConfigs(id)
			return
		}
		m.expectRejectedStart(id)
	}
}

func (m *forgottenModel) chooseConfigs(earlier brokerRun) (next brokerRun, settings []plan.Setting) {
	next = brokerRun{values: map[string]string{}, hasAuthorizer: m.OneIn(2), hasConsent: m.OneIn(3)}
	next.ignoresACLs = m.hasACLs && !next.hasAuthorizer
	if next.hasAuthorizer {
		settings = append(settings, authorizerSetting())
	}
	if next.hasConsent {
		settings = append(settings, plan.Setting{Name: "security.downgrade", Value: "authorization"})
	}
	for _, c := range protectiveConfigs() {
		switch value := scenario.Pick(m, slices.Concat(c.stronger, c.stronger, c.weaker, []string{c.standard})...); {
		case value != "" && m.OneIn(3):
			next.values[c.name] = value
			settings = append(settings, plan.Setting{Name: c.name, Value: value})
		case slices.Contains(c.stronger, earlier.values[c.name]):
			next.values[c.name] = earlier.values[c.name]
		}
	}
	return next, settings
}

func (m *forgottenModel) expectRejectedStart(id int32) {
	var reason error
	m.AllowExit(id, func(err error) { reason = err })
	m.BeginStart(id)
	m.Within(scenario.RecoveryTimeout, func() string {
		if m.IsServing(id) {
			m.Violate("ProtectionWeakened", fmt.Sprintf("broker %d serves without an authorizer, and without consent", id))
		}
		if reason == nil {
			return fmt.Sprintf("broker %d has not rejected its start", id)
		}
		return ""
	})
	if !strings.Contains(reason.Error(), "security.downgrade=authorization") {
		m.Wrong("broker %d rejects its start without the advice to consent: %v", id, reason)
	}
}

func (m *forgottenModel) checkConfigs(id int32) {
	want, got := map[string]string{}, map[string]string{}
	for _, c := range protectiveConfigs() {
		want[c.name] = c.standard
	}
	request := protocoltest.DescribeConfigs(scenario.BrokerSettings, strconv.Itoa(int(id)), slices.Sorted(maps.Keys(want))...)
	response := scenario.Call[*protocol.DescribeConfigsResponse](m.To(id), request, scenario.Latest)
	m.Expect(response)
	for _, c := range response.Results[0].Configs {
		got[c.Name] = c.Value.Value
	}
	maps.Copy(want, m.runs[id].values)
	scenario.Same(m.Run, fmt.Sprintf("the configs of broker %d", id), got, want)
}
