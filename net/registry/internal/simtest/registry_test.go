//go:build synctests

package simtest

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"net"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/registry/internal/rest"
	"barnabas/net/registry/internal/schemalog"
	"barnabas/net/registry/internal/state"
	"barnabas/sim/clustertest"
)

const topic = "_schemas"

// configs make compaction remove records and tombstones within a run.
var configs = []string{
	"transaction.state.log.num.partitions=1", "log.roll.ms=5000", "log.cleaner.backoff.ms=2000",
	"log.cleaner.min.cleanable.ratio=0.01", "log.cleaner.delete.retention.ms=20000",
}

// deployment is a cluster's registries, and the history of their clients.
type deployment struct {
	history
	t       *testing.T
	cluster *clustertest.Cluster
	mutant  schemalog.Mutant

	handlersMu sync.Mutex
	handlers   []http.Handler // of all processes, including zombies

	serial, highestID, libraryVersion atomic.Int64 // guide the choice of operations
}

// newSource returns a random source that depends only on the cluster's seed, the name and the virtual time.
func (d *deployment) newSource(name string) rand.Source {
	seed := fnv.New64()
	fmt.Fprintln(seed, d.t.Name(), name) // the test's name ends in the cluster's seed
	return rand.NewPCG(seed.Sum64(), uint64(time.Now().UnixNano()))
}

func (d *deployment) open(
	name string, dial func(context.Context, string, string) (net.Conn, error),
) (*schemalog.Log, http.Handler) {
	log, err := schemalog.Open(schemalog.Options{
		Client: []kgo.Opt{kgo.SeedBrokers(d.cluster.Addresses()...), kgo.Dialer(dial)}, Topic: topic,
		Random: d.newSource(name), Mutant: d.mutant,
		Warn: func(message string) {
			if d.mutant == 0 {
				d.t.Errorf("a registry warned: %s", message)
			}
		},
	})
	if err != nil {
		panic(err) // only invalid options fail
	}
	return log, rest.New(log, nil, 0, nil)
}

// startReady starts a registry that is not the target of instance faults.
func (d *deployment) startReady() (*schemalog.Log, http.Handler) {
	log, handler := d.open("registry", d.cluster.Dial)
	ctx, cancel := context.WithTimeout(d.t.Context(), time.Minute)
	defer cancel()
	if err := log.Ready(ctx); err != nil {
		log.Close()
		d.t.Fatalf("a registry is not ready: %v", err)
	}
	return log, handler
}

func (d *deployment) runInstance(ctx context.Context, p *clustertest.Process) error {
	log, handler := d.open(p.Name(), p.Dial)
	defer log.Close()
	d.handlersMu.Lock()
	d.handlers = append(d.handlers, handler)
	d.handlersMu.Unlock()
	<-ctx.Done()
	d.handlersMu.Lock()
	defer d.handlersMu.Unlock()
	d.handlers = slices.DeleteFunc(d.handlers, func(other http.Handler) bool { return other == handler })
	return nil
}

func (d *deployment) runningHandlers() []http.Handler {
	d.handlersMu.Lock()
	defer d.handlersMu.Unlock()
	return slices.Clone(d.handlers)
}

func (d *deployment) runClient(random *rand.Rand, stop *atomic.Bool) {
	for !stop.Load() {
		time.Sleep(time.Duration(random.Int64N(int64(time.Second))))
		if handlers := d.runningHandlers(); len(handlers) > 0 {
			in := d.choose(random)
			out := d.do(handlers[random.IntN(len(handlers))], in)
			d.highestID.Store(max(d.highestID.Load(), int64(out.ID)))
			if in.Subject == library && out.Version > 0 {
				d.libraryVersion.Store(int64(out.Version))
			}
		}
	}
}

func (d *deployment) choose(random *rand.Rand) input {
	kinds := []kind{
		register, register, register, register, register, getLatest, getLatest, getByID, getByID, listVersions,
		getLevel, setLevel, deleteVersion, deleteVersion, deleteSubject, deleteSubject,
	}
	in := input{Kind: kinds[random.IntN(len(kinds))], Subject: random.IntN(subjects), IsPermanent: random.IntN(2) == 0}
	switch in.Kind {
	case register: // a new or a recent schema
		n := max(1, int(d.serial.Add(random.Int64N(2)))-random.IntN(2))
		in.Schema = schema{Serial: n, IsText: n%5 == 0}
		if in.Subject == library {
			in.Schema.Serial = -n
		} else if n%4 == 0 {
			in.Schema.Reference = int(d.libraryVersion.Load())
		}
	case getByID:
		in.Number = max(1, int(d.highestID.Load())+1-random.IntN(4))
	case setLevel:
		in.Level = []string{"NONE", "BACKWARD", "FULL"}[random.IntN(3)]
	case deleteVersion:
		in.Number = 1 + random.IntN(4)
	}
	return in
}

// runWorkload runs three registries and five clients while meanwhile runs.
func (d *deployment) runWorkload(meanwhile func()) {
	for i := range 3 {
		d.cluster.Start(fmt.Sprintf("registry-%d", i+1), d.runInstance)
	}
	var clients sync.WaitGroup
	var stop atomic.Bool
	for i := range 5 {
		clients.Go(func() { d.runClient(rand.New(d.newSource(fmt.Sprint("client-", i))), &stop) })
	}
	defer clients.Wait()
	defer stop.Store(true)
	meanwhile()
}

// skips returns the ids to which the registries have skipped in new leader epochs, in ascending order.
func (d *deployment) skips() (ids []int) {
	s := state.New(0)
	for _, r := range d.cluster.Records(topic) {
		last := s.LastSkip()
		_ = s.Apply(state.Record{Key: r.Key, Value: r.Value}, r.Offset) // the registries report problems
		if s.LastSkip() > max(last, 0) {
			ids = append(ids, int(s.LastSkip()))
		}
	}
	return ids
}

func (d *deployment) check() error { return d.checkWith(d.skips(), *maxSearchSteps) }

// saveIfFailed keeps the history of a failed run, which another run of its seed would not repeat. It
// must be deferred, because a fatal error needs the history too.
func (d *deployment) saveIfFailed() {
	if !d.t.Failed() {
		return
	}
	saved := savedHistory{Test: d.t.Name(), Operations: d.operations}
	defer saved.save(d.t) // also if the topic cannot be read, which ends the goroutine
	saved.Skips = d.skips()
}

// readEverything adds the whole state to the history, so that a lost registration is not linearizable.
func (d *deployment) readEverything(handler http.Handler) {
	var all []input
	for subject := range subjects {
		all = append(all, input{Kind: listVersions, Subject: subject}, input{Kind: getLevel, Subject: subject})
	}
	runs := append([]int{0}, d.skips()...)
	for i, start := range runs {
		last := start // the highest id of the run that a client has seen
		for _, o := range d.operations {
			if id := o.Output.ID; i+1 == len(runs) || id <= runs[i+1] {
				last = max(last, id)
			}
		}
		for id := start + 1; id <= last+2; id++ {
			all = append(all, input{Kind: getByID, Number: id})
		}
	}
	all = append(all, input{Kind: register, Subject: 1, Schema: schema{Serial: 1 << 20}}) // shows the next id
	for _, in := range all {
		if out := d.do(handler, in); out.isUnknown() {
			d.t.Errorf("%+v without faults: got error code %d", in, out.Code)
		}
	}
}

// checkReplay compares a registry that has followed the topic with one that replays it after compaction.
func (d *deployment) checkReplay(follower *schemalog.Log) {
	var want *state.State
	var err error
	for range 6 { // often enough not to replay
		time.Sleep(5 * time.Second)
		if want, err = follower.Read(d.t.Context()); err != nil {
			d.t.Fatal(err)
		}
	}
	written := d.count(func(in input, out output) bool { return in.isWrite() && out.Code == 0 })
	if records := d.cluster.Records(topic); len(records) > int(records[len(records)-1].Offset)/4 || written < 10 {
		d.t.Errorf("the run shows too little: %d writes, and %d records after compaction", written, len(records))
	}
	log, handler := d.startReady()
	defer log.Close()
	if got := log.Cached(); !reflect.DeepEqual(got.Records(), want.Records()) ||
		got.HighestID(state.DefaultContext) != want.HighestID(state.DefaultContext) {
		d.t.Errorf("state after replay: got\n%s\nwant\n%s", got.Records(), want.Records())
	}
	d.readEverything(handler)
}

// An id never names two schemas, and an acknowledged registration is never lost.
func TestLinearizableUnderRandomFaults(t *testing.T) {
	clustertest.Explore(t, 6, 3, func(t *testing.T, c *clustertest.Cluster) {
		d := &deployment{t: t, cluster: c}
		defer d.saveIfFailed()
		follower, _ := d.startReady()
		defer follower.Close()
		d.runWorkload(func() {
			time.Sleep(10 * time.Second)
			// The follower now idles until compaction has removed the tombstones of what it has read.
			if _, err := follower.Read(t.Context()); err != nil {
				t.Fatal(err)
			}
			c.RandomFaults(90 * time.Second)
			time.Sleep(5 * time.Second)
		})
		d.checkReplay(follower)
		if err := d.check(); err != nil {
			t.Error(err)
		}
		t.Logf("%d operations, %d successful writes, %d of unknown outcome", len(d.operations),
			d.count(func(in input, out output) bool { return in.isWrite() && out.Code == 0 }),
			d.count(func(_ input, out output) bool { return out.isUnknown() }))
	}, configs...)
}

// checkMutant requires that a scenario is linearizable, and is not with the mutant.
func checkMutant(t *testing.T, mutant schemalog.Mutant, scenario func(*deployment)) {
	for _, m := range []schemalog.Mutant{0, mutant} {
		t.Run(fmt.Sprintf("mutant=%d", m), func(t *testing.T) {
			isDetected := false
			clustertest.Explore(t, 2, 3, func(t *testing.T, c *clustertest.Cluster) {
				d := &deployment{t: t, cluster: c, mutant: m}
				defer d.saveIfFailed()
				scenario(d)
				err := d.check()
				if isDetected = isDetected || errors.Is(err, errNotLinearizable); m == 0 && err != nil {
					t.Error(err)
				}
				t.Logf("result: %v", err)
			}, configs...)
			if m != 0 && !isDetected {
				t.Error("the mutant was not detected")
			}
		})
	}
}

// The mutant needs a commit between another writer's barrier and its InitProducerId, so those are slow.
func TestFencingAfterTheBarrierIsDetected(t *testing.T) {
	checkMutant(t, schemalog.FenceAfterBarrier, func(d *deployment) {
		d.cluster.Fail("InitProducerId delay=300ms")
		d.runWorkload(func() { time.Sleep(30 * time.Second) })
	})
}

// A paused leader is deposed, and then resumes with a read waiting in its socket.
func TestListOffsetsAsTheBarrierIsDetected(t *testing.T) {
	checkMutant(t, schemalog.ListOffsetsBarrier, func(d *deployment) {
		writerLog, writer := d.startReady()
		defer writerLog.Close()
		readerLog, reader := d.startReady()
		defer readerLog.Close()
		for serial := 1; serial <= 6; serial += 2 {
			d.do(writer, input{Kind: register, Subject: 1, Schema: schema{Serial: serial}})
			d.do(reader, input{Kind: getLatest, Subject: 1})
			leader := d.cluster.Leader(topic, 0)
			leader.Pause()
			for d.do(writer, input{Kind: register, Subject: 1, Schema: schema{Serial: serial + 1}}).isUnknown() {
			}
			var read sync.WaitGroup
			read.Go(func() { d.do(reader, input{Kind: getLatest, Subject: 1}) })
			time.Sleep(100 * time.Millisecond)
			leader.Resume()
			read.Wait()
			d.cluster.Settle()
		}
	})
}

// A commit whose response is lost, and which another writer then fences, must not run again.
func TestLostCommitResponses(t *testing.T) {
	clustertest.Explore(t, 2, 3, func(t *testing.T, c *clustertest.Cluster) {
		d := &deployment{t: t, cluster: c}
		defer d.saveIfFailed()
		lost := c.Fail("EndTxn lose=response chance=50%")
		d.runWorkload(func() { time.Sleep(40 * time.Second) })
		if err := d.check(); err != nil || lost() == 0 {
			t.Errorf("%d responses were lost: %v", lost(), err)
		}
	}, configs...)
}
