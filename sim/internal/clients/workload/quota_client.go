package workload

import (
	"fmt"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/clients/client"
)

// quotaClient sets quotas for its own client ID and tries to exceed them. It checks that the quotas
// are enforced, and that it is not throttled without them.
//
// It produces to a nonexistent topic, because a request counts toward the quota whatever its
// result.
type quotaClient struct {
	checker      *apiChecker
	task         *task.Task
	clientID     string
	address      string // the broker of peer; the checker moves on to others
	peer         *wire.Peer
	disconnected bool          // the connection broke; throttling does not carry over to a new one
	burstWindow  time.Duration // how long unused quota may accumulate
}

const (
	produceQuota       = 10_000 // bytes per second
	fetchQuota         = 500
	quotaClientTimeout = 60 * time.Second // longer than any throttle time
)

// startQuotaClient starts a quotaClient in its own task.
func (a *apiChecker) startQuotaClient() {
	m := &quotaClient{checker: a, address: a.address, clientID: fmt.Sprintf("meter-%d-%d-%d", a.client.Options().ID, a.plan.ID, a.stepID)}
	m.peer = wire.NewPeer(a.client.Env(), a.address, m.clientID, client.MaxFrameBytes, nil)
	m.peer.OnLost(func() { m.disconnected = true })
	m.burstWindow = max(m.numericConfig("quota.window.num", 11)-1, 1) * m.numericConfig("quota.window.size.seconds", 1) * time.Second
	sizes := make([]int, 4)
	for i := range sizes {
		sizes[i] = 1 + int(a.random(produceQuota/2, uint64(10+i)))
	}
	sizes[0] += int(m.burstWindow.Seconds()) * produceQuota
	a.client.Go("use up a quota", func(t *task.Task) {
		m.task = t
		defer m.peer.Close()
		if m.checkUnthrottled() && m.setQuotas(false) && m.exceedProduceQuota(sizes) && m.exceedFetchQuota() && m.setQuotas(true) {
			m.checkUnthrottled()
		}
	})
}

func (m *quotaClient) numericConfig(name string, fallback time.Duration) time.Duration {
	n, err := strconv.Atoi(m.checker.client.Hooks().BrokerConfig(name))
	if err != nil {
		return fallback
	}
	return time.Duration(n)
}

// send sends a request and passes the response to check. It returns false if there was no response
// or the connection was lost at any point.
func (m *quotaClient) send(request protocol.Message, check func(response protocol.Message)) bool {
	hooks, version := m.checker.client.Hooks(), int16(12)
	if api, _ := protocol.APIByKey(request.APIKey()); version > api.Max {
		version = api.Max
	}
	hooks.CountRequest(request.APIKey(), version)
	reply, err := m.peer.Send(request, version, quotaClientTimeout).Wait(m.task)
	hooks.CountOperation()
	if err != nil {
		return false
	}
	defer reply.Release()
	if m.disconnected {
		return false
	}
	check(reply.Message)
	return true
}

func (m *quotaClient) now() task.Instant { return m.checker.client.Now() }

func (m *quotaClient) reportViolation(invariant, format string, args ...any) {
	m.checker.client.Hooks().Violate(invariant, m.clientID+": "+fmt.Sprintf(format, args...))
}

// setQuotas sets or removes the quotas, and reports whether the broker has applied the change.
func (m *quotaClient) setQuotas(remove bool) (known bool) {
	alter := protocol.NewAlterClientQuotasRequest()
	entry := protocol.AlterClientQuotasRequestEntryData{
		Entity: []protocol.AlterClientQuotasRequestEntityData{{EntityType: "client-id", EntityName: protocol.String(m.clientID)}},
		Ops:    []protocol.OpData{{Key: "producer_byte_rate", Value: produceQuota}, {Key: "consumer_byte_rate", Value: fetchQuota}},
	}
	if remove {
		entry.Ops = []protocol.OpData{{Key: "producer_byte_rate", Remove: true}, {Key: "consumer_byte_rate", Remove: true}}
	}
	alter.Entries = []protocol.AlterClientQuotasRequestEntryData{entry}
	if !m.send(alter, func(response protocol.Message) {
		known = response.(*protocol.AlterClientQuotasResponse).Entries[0].ErrorCode == protocol.ErrNone
	}) || !known {
		return false
	}
	describe := protocol.NewDescribeClientQuotasRequest() // a fenced broker may not have the change
	describe.Components = []protocol.ComponentData{{EntityType: "client-id", Match: protocol.String(m.clientID)}}
	return m.send(describe, func(response protocol.Message) {
		known = len(response.(*protocol.DescribeClientQuotasResponse).Entries) == 0 == remove
	}) && known
}

func (m *quotaClient) produceRequest(bytes int) *protocol.ProduceRequest {
	request := protocoltest.Produce("nowhere", 0, make([]byte, bytes), time.Second)
	request.Acks = 1
	return request
}

// checkUnthrottled checks that a large produce request is not throttled.
func (m *quotaClient) checkUnthrottled() bool {
	sent := m.now()
	return m.send(m.produceRequest(3*produceQuota), func(response protocol.Message) {
		ms := response.(*protocol.ProduceResponse).ThrottleTimeMs
		hooks := m.checker.client.Hooks()
		hooks.Examined(excuse.Throttled, m.address, sent)
		if ms > 0 && !hooks.Excused(excuse.Throttled, m.address, protocol.ErrNone, sent) {
			m.reportViolation("ThrottledWithoutQuota", "throttled for %d ms without a quota", ms)
		}
	})
}

// exceedProduceQuota sends produce requests back to back that together exceed the quota.
func (m *quotaClient) exceedProduceQuota(sizes []int) bool {
	start, sent := m.now(), 0
	for _, bytes := range sizes {
		if !m.send(m.produceRequest(bytes), func(protocol.Message) {
			m.checkRate("sent", sent, produceQuota, start)
		}) {
			return false
		}
		sent += bytes
	}
	m.checker.client.Hooks().Probe("producer-throttled")
	return true
}

// checkRate checks that the bytes transferred since start are within the quota. It is called when
// the next response arrives, because throttling delays that response. The check is skipped after an
// injected fault.
func (m *quotaClient) checkRate(what string, bytes, rate int, start task.Instant) {
	took, hooks := m.now().Sub(start), m.checker.client.Hooks()
	hooks.Examined(excuse.QuotaExceeded, m.address, start)
	if limit := int((took+m.burstWindow).Seconds()*float64(rate)) + 1; bytes > limit && !hooks.Excused(excuse.QuotaExceeded, m.address, protocol.ErrNone, start) {
		m.reportViolation("QuotaExceeded", "%d bytes were %s within %v, but the quota allows %d",
			bytes, what, took, limit)
	}
}

// exceedFetchQuota fetches the same partition repeatedly.
func (m *quotaClient) exceedFetchQuota() bool {
	start, got, largest := m.now(), 0, 0
	for range 8 {
		request := protocoltest.Fetch(m.checker.plan.Partition.Topic, m.checker.plan.Partition.Index, 0)
		if !m.send(request, func(response protocol.Message) {
			fetched, bytes := response.(*protocol.FetchResponse), 0
			for i := range fetched.Responses {
				for k := range fetched.Responses[i].Partitions {
					bytes += fetched.Responses[i].Partitions[k].Records.Len()
				}
			}
			if got, largest = got+bytes, max(largest, bytes); fetched.ThrottleTimeMs > 0 {
				m.checker.client.Hooks().Probe("consumer-throttled")
			}
			m.checkRate("read", got-largest, fetchQuota, start) // one batch may overshoot the quota
		}) {
			return false
		}
	}
	return true
}
