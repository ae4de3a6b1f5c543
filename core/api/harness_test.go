package api_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
	"barnabas/sim/simworld"
)

// harness is one simulated broker and one client.
type harness struct {
	t             testing.TB
	machine       *simworld.Machine
	config        *config.Settings
	broker        *core.Broker
	secretCounter byte // the number of secrets generated so far
	client        env.Env
	env           env.Env // the environment of the broker's process
	clientMachine *simworld.Machine
	wrap          func(*harness, env.Disk) env.Disk
	logs          []string
	offline       bool // the log directory may go offline
	authorizer    api.Authorizer
	faults        api.Faults
	limits        simhook.Knobs
	store         *simstore.Store      // nil for a broker without an object store
	elapsed       func() time.Duration // the time spent in the current step; nil for none
}

func plainDisk(_ *harness, d env.Disk) env.Disk { return d }

// newHarness starts a broker with configs given as alternating names and values.
func newHarness(t testing.TB, configs ...string) *harness {
	t.Helper()
	r := &harness{wrap: plainDisk}
	r.open(t, configs)
	return r
}

// open creates the simulation and starts the broker on the disk that r.wrap returns.
func (r *harness) open(t testing.TB, configs []string) {
	t.Helper()
	w, disk := simworld.New(env.NewRandom(11, 12)), simdisk.Plain(simdisk.Ordered)
	t.Cleanup(w.Kernel.End)
	r.t, r.machine, r.clientMachine = t, w.Add(disk), w.Add(disk)
	pairs := []config.Pair{
		{Name: "journal.segment.bytes", Value: "65536"},
		{Name: "message.max.bytes", Value: "16384"},
		{Name: "journal.commit.max.bytes", Value: "16384"},
		{Name: "arena.max.bytes", Value: "1048576"},
		{Name: "arena.chunk.bytes", Value: "65536"},
	}
	for i := 0; i < len(configs); i += 2 {
		pairs = append(pairs, config.Pair{Name: configs[i], Value: configs[i+1]})
	}
	var err error
	if r.config, _, err = config.Parse(pairs); err != nil {
		t.Fatal(err)
	}
	if r.config.HasTieredStorage() {
		r.store = w.Store
	}
	r.client = r.clientMachine.Start()
	r.start()
}

// start starts a broker process and waits until it is ready.
func (r *harness) start() {
	r.t.Helper()
	e := r.machine.Start()
	e.Disk, e.Secrets, e.Elapsed = r.wrap(r, e.Disk), countingSecrets{&r.secretCounter}, r.elapsed
	e.Log, e.Fail = event.Func(testLogger{r}.logLine), testLogger{r}.Fail
	if e.Knobs = r.limits; r.store != nil {
		e.Store = r.store.Client(r.machine.Node, 1)
	}
	r.env = e
	r.broker = core.Open(e, core.Options{
		Settings: r.config, Listeners: config.PlainListener("n0:9092"), Dir: "data", ClusterID: "cluster",
		Faults: r.faults, Authorizer: func(q *wire.Request, action api.Action) bool { return r.authorizer == nil || r.authorizer(q, action) },
	})
	var failed error
	r.broker.Ready().Then(func(_ core.Started, err error) { failed = err })
	r.waitUntil("the start", r.broker.Ready().IsDone)
	if failed != nil {
		r.t.Fatal(failed)
	}
}

func (r *harness) crash(power bool) { r.machine.Crash(power) }

func (r *harness) advance(d time.Duration) { r.machine.Kernel.Run(r.machine.Kernel.Now().Add(d)) }

// waitUntil advances simulated time until the condition holds.
func (r *harness) waitUntil(what string, so func() bool) {
	r.t.Helper()
	for limit := r.machine.Kernel.Now().Add(2 * time.Minute); !so(); r.advance(time.Millisecond) {
		if r.machine.Kernel.Now() > limit {
			r.t.Fatalf("timed out waiting for %s", what)
		}
	}
}

// call is a request in flight.
type call struct {
	harness  *harness
	response protocol.Message
	err      error
	done     bool
	at       task.Instant // when the response arrived
}

// peer returns a connection to the broker.
func (r *harness) peer() *wire.Peer { return wire.NewPeer(r.client, "n0:9092", "test", 8<<20, nil) }

// send sends a request on a new connection without waiting for the response.
func (r *harness) send(m protocol.Message, version int16) *call {
	return r.sendOver(r.peer(), version, m)[0]
}

// sendOver pipelines requests on a connection without waiting for the responses.
func (r *harness) sendOver(peer *wire.Peer, version int16, messages ...protocol.Message) []*call {
	all := make([]*call, len(messages))
	for i := range all {
		all[i] = &call{harness: r}
	}
	r.clientMachine.Do(func() {
		for i, m := range messages {
			q := all[i]
			// never released, because tests inspect the reply
			peer.Send(m, version, time.Minute).Then(func(reply *wire.Reply, err error) {
				q.done, q.err, q.at = true, err, r.machine.Kernel.Now()
				if err == nil {
					q.response = reply.Message
				}
			})
		}
	})
	return all
}

// request sends a request and waits for the response. It fails the test if the response does not
// decode.
func (r *harness) request(m protocol.Message, version int16) protocol.Message {
	r.t.Helper()
	q := r.send(m, version)
	r.waitUntil(fmt.Sprintf("the response to %T version %d", m, version), func() bool { return q.done })
	if q.err != nil {
		r.t.Fatalf("%T version %d: %v", m, version, q.err)
	}
	if api, _ := protocol.APIByKey(m.APIKey()); version == api.Max {
		r.checkErrorMessages(reflect.ValueOf(q.response))
	}
	return q.response
}

// checkErrorMessages checks that every error code in a response has a message, if its struct has a
// field for one.
func (r *harness) checkErrorMessages(v reflect.Value) {
	r.t.Helper()
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			r.checkErrorMessages(v.Elem())
		}
	case reflect.Slice:
		for i := range v.Len() {
			r.checkErrorMessages(v.Index(i))
		}
	case reflect.Struct:
		code, text := v.FieldByName("ErrorCode"), v.FieldByName("ErrorMessage")
		if code.IsValid() && text.IsValid() {
			if s, ok := text.Interface().(protocol.NullString); ok && !code.IsZero() && s.Value == "" {
				r.t.Errorf("%s has error %s and no message", v.Type().Name(), code.Interface())
			}
		}
		for i := range v.NumField() {
			r.checkErrorMessages(v.Field(i))
		}
	}
}

// onLoop runs f in a step of the broker's loop.
func (r *harness) onLoop(f func()) { r.machine.Do(f) }

// publish commits metadata records directly, bypassing the controller.
func (r *harness) publish(records ...protocol.Record) {
	r.t.Helper()
	for some := range slices.Chunk(records, 100) { // small enough for any journal
		done := false
		r.onLoop(func() {
			r.broker.Quorum().Append(some, func(err error) {
				if done = true; err != nil {
					r.t.Error(err)
				}
			})
		})
		r.waitUntil("the metadata commit", func() bool { return done })
	}
}

// topic returns the records of a topic with one partition in leader epoch 3.
func topic(name string, leader int32, replicas, isr []int32, configs ...string) []protocol.Record {
	id := idOf(name)
	p := protocol.NewPartitionRecord()
	p.TopicId, p.PartitionId, p.Leader, p.LeaderEpoch, p.PartitionEpoch = id, 0, leader, 3, 0
	p.Replicas, p.Isr = replicas, isr
	all := []protocol.Record{{Message: &protocol.TopicRecord{Name: name, TopicId: id}}, {Message: p}}
	for i := 0; i < len(configs); i += 2 {
		all = append(all, protocol.Record{Message: &protocol.ConfigRecord{
			ResourceType: metadata.ResourceTopic, ResourceName: name, Name: configs[i], Value: protocol.String(configs[i+1]),
		}})
	}
	return all
}

// idOf returns the ID of a scripted topic.
func idOf(name string) (id protocol.UUID) {
	copy(id[:], name)
	id[15] = 1
	return id
}

// newScriptedHarness starts a broker with scripted topics that cover each replica state.
func newScriptedHarness(t testing.TB, configs ...string) *harness {
	t.Helper()
	// The scripted follower must never drop out of the ISR, and the scripted leaders must stay.
	fixed := []string{"replica.lag.time.max.ms", "86400000", "auto.leader.rebalance.enable", "false"}
	r := newHarness(t, append(fixed, configs...)...)
	me, both := []int32{1}, []int32{1, 2}
	r.publish(topic("led", 1, me, me)...)
	r.publish(topic("followed", 2, both, both)...)
	r.publish(topic("elsewhere", 2, []int32{2}, []int32{2})...)
	r.publish(topic("leaderless", metadata.NoLeader, me, me)...)
	r.publish(topic("small", 1, me, me, "max.message.bytes", "100")...)
	r.publish(topic("halted", 1, both, both)...)
	r.publish(topic("strict", 1, both, me, "min.insync.replicas", "2")...)
	return r
}

// batch returns a batch of the values, with the timestamps 1000, 1010 and so on.
func batch(values ...string) []byte { return batchAt(1000, values...) }

func batchAt(timestamp int64, values ...string) []byte {
	b := record.NewBuilder(nil, 0, 0)
	for i, v := range values {
		b.Append(timestamp+int64(10*i), nil, []byte(v))
	}
	return b.Finish(0)
}

// keyedBatch returns a batch whose records have keys, as a compacted topic requires.
func keyedBatch(values ...string) []byte {
	b := record.NewBuilder(nil, 0, 0)
	for i, v := range values {
		b.Append(1000+int64(10*i), []byte("key"), []byte(v))
	}
	return b.Finish(0)
}

// produce returns a Produce request for one partition.
func produce(name string, acks int16, records []byte, version int16) *protocol.ProduceRequest {
	m := protocoltest.Produce(name, 0, records, time.Second)
	if version >= 13 {
		m = protocoltest.Produce(idOf(name), 0, records, time.Second)
	}
	m.Acks = acks
	return m
}

// mustProduce sends a batch to a scripted topic and returns its base offset.
func (r *harness) mustProduce(name string, records []byte) int64 {
	r.t.Helper()
	row := r.request(produce(name, -1, records, 12), 12).(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
	if row.ErrorCode != protocol.ErrNone {
		r.t.Fatalf("produce to %s: %s", name, row.ErrorMessage)
	}
	return row.BaseOffset
}

// countingSecrets generates predictable secrets: 1, 2, 3 and so on.
type countingSecrets struct{ drawn *byte }

func (s countingSecrets) Fill(p []byte) {
	clear(p)
	*s.drawn++
	p[len(p)-1] = *s.drawn
}

type testLogger struct{ r *harness }

func (t testLogger) logLine(line string) { t.r.logs = append(t.r.logs, line) }

func (t testLogger) Fail(reason error) {
	if !t.r.offline {
		t.r.t.Error(reason)
	}
}
