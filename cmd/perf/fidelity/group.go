//go:build linux

package main

import (
	"fmt"
	"slices"
	"time"

	"barnabas/fuzz/harness"
	"barnabas/sim/plan"
)

// protocolConfigs select a group protocol in each client. The classic one is their default.
var protocolConfigs = map[string][]string{
	"java cooperative":       {"partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor"},
	"java consumer":          {"group.protocol=consumer"},
	"librdkafka cooperative": {"partition.assignment.strategy=cooperative-sticky"},
	"librdkafka consumer":    {"group.protocol=consumer"},
}

// member is a process of the load's only group. It stops and starts within that process, because the
// start of a program takes no time in the simulator.
type member struct {
	*clientProcess
	owned   []int // guarded by load.mu
	stopped chan struct{}
}

// startMembers returns when their processes are ready to join.
func (l *load) startMembers() (members []*member, err error) {
	spec := l.plan.Load.Members
	l.owners, l.pausedSince = make([]int, l.partitions), make([]time.Duration, l.partitions)
	for i := range spec.Count {
		configs := []string{"group.id=group-1", "auto.offset.reset=earliest", fmt.Sprint("client.rack=zone-", i%l.arm.Zones+1)}
		configs = append(configs, protocolConfigs[l.arm.Client+" "+spec.Protocol]...)
		m := &member{stopped: make(chan struct{}, 1)}
		onEvent := func(event string, number int) { l.onMemberEvent(m, event, number) }
		m.clientProcess, err = l.startClient("consume", spec.Processing, configs, onEvent)
		if err != nil {
			return nil, err
		}
		members = append(members, m)
	}
	for _, m := range members {
		if err := harness.Await(l.ctx, m.stopped, time.Minute, "a member has not started"); err != nil {
			return nil, err
		}
	}
	return members, nil
}

func (l *load) onMemberEvent(m *member, event string, number int) {
	switch event {
	case "stopped":
		m.stopped <- struct{}{}
	case "processed":
		if b := &l.batches[number]; b.Consumed == 0 {
			b.Consumed = l.now()
		} else {
			l.result.ReprocessedRecords += b.Records
		}
	case "assigned":
		if pause := l.now() - max(l.pausedSince[number], l.plan.Load.From); l.owners[number] == 0 && pause > 0 {
			l.result.LongestPause = max(l.result.LongestPause, pause)
			l.result.PausedTime += pause / time.Duration(l.partitions)
		}
		m.owned, l.owners[number] = append(m.owned, number), l.owners[number]+1
	case "revoked":
		if i := slices.Index(m.owned, number); i >= 0 {
			m.owned, l.owners[number], l.pausedSince[number] = slices.Delete(m.owned, i, i+1), l.owners[number]-1, l.now()
		}
	}
}

// runMember starts a member at its planned time, and injects its faults.
func (l *load) runMember(m *member, index int) {
	spec := l.plan.Load
	_ = l.sleepUntil(spec.Members.JoinAt + time.Duration(index)*spec.Members.JoinEvery)
	fmt.Fprintln(m.stdin, "start")
	for _, f := range spec.Faults {
		if f.Target == index+1 && l.sleepUntil(f.At) == nil {
			l.injectMemberFault(m, f)
		}
	}
}

func (l *load) injectMemberFault(m *member, f plan.LoadFault) {
	switch {
	case f.Action == "stop":
		fmt.Fprintln(m.stdin, "stop")
		if err := harness.Await(l.ctx, m.stopped, time.Minute, "a member has not stopped"); err != nil {
			l.cancel(err)
		}
		_ = harness.Sleep(l.ctx, f.Down)
		fmt.Fprintln(m.stdin, "start")
	case f.Action == "kill" && f.At+f.Down >= l.plan.Virtual:
		m.Kill()
		l.mu.Lock()
		defer l.mu.Unlock()
		for len(m.owned) > 0 {
			l.onMemberEvent(m, "revoked", m.owned[0])
		}
	default:
		l.cancel(fmt.Errorf("the fault %+v has no real counterpart", f))
	}
}
