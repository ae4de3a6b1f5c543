package start

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
)

// runFakeCluster runs "start --brokers 3" with serve in place of each broker.
func runFakeCluster(t *testing.T, serve func(node int, s BrokerSpec, stop <-chan struct{}) error, words ...string) (p *testProgram, code int, dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), "data")
	p = newTestProgram()
	p.Serve = func(s BrokerSpec, stop <-chan struct{}) error { return serve(s.Settings.Int("node.id"), s, stop) }
	code = p.Run(append([]string{"start", "--brokers", "3", "--listen", "localhost:0", "--data", dir}, words...))
	return p, code, dir
}

func reportReady(s BrokerSpec) error {
	return s.OnReady(BrokerInfo{Addresses: s.Settings.ListenAddresses(), recovery: "none"})
}

// TestStartClusterDividesTheProcess checks that each broker gets its own directory and ports, and a
// third of the memory.
func TestStartClusterDividesTheProcess(t *testing.T) {
	var lock sync.Mutex
	seen := make(map[int]*config.Settings)
	all := make(chan struct{})
	_, _, dir := runFakeCluster(t, func(node int, s BrokerSpec, _ <-chan struct{}) error {
		lock.Lock()
		defer lock.Unlock()
		if seen[node] = s.Settings; len(seen) == 3 {
			close(all)
		}
		if s.cluster.brokers != 3 {
			t.Errorf("broker %d divides the descriptors among %d", node, s.cluster.brokers)
		}
		return nil
	}, "--set", "queued.max.request.bytes=-1", "--set", "advertised.listeners=PLAINTEXT://host:9092", "--metrics-listen", "localhost:9644")
	<-all
	for node, s := range seen {
		got := fmt.Sprintln(s.DataDir(), len(s.Voters()), s.Int("default.replication.factor"), s.Listeners()[0].Advertised, s.String("metrics.listen"),
			s.Long("arena.max.bytes"), s.Long("queued.max.request.bytes"), s.Long("queued.max.response.bytes"))
		want := fmt.Sprintln(filepath.Join(dir, fmt.Sprint("broker-", node)), 3, 3, fmt.Sprint("host:", 9091+node), fmt.Sprint("localhost:", 9643+node),
			(128<<20)/3&^4095, -1, (256<<20)/3&^4095)
		if got != want {
			t.Errorf("broker %d has\n%swant\n%s", node, got, want)
		}
	}
}

// TestStartClusterContinuesWithoutOneBroker checks that the cluster survives one broker's failure and stops
// after two.
func TestStartClusterContinuesWithoutOneBroker(t *testing.T) {
	for _, c := range []struct {
		failing, ready int // failing brokers, and expected addresses in the ready file
		want           []string
	}{
		{1, 2, []string{"ERROR broker 1 has failed; the others continue", "ready in ", "barnabas start: broker 1 has failed: odd"}},
		{2, 0, []string{"ERROR broker ", "barnabas start: broker ", " has failed: odd"}},
	} {
		t.Run(fmt.Sprint(c.failing), func(t *testing.T) {
			stop := make(chan struct{})
			ready := filepath.Join(t.TempDir(), "ready")
			p := newTestProgram()
			p.NotifyStop = func() (<-chan struct{}, func()) { return stop, func() {} }
			var others sync.WaitGroup
			others.Add(3 - c.failing)
			p.Serve = func(s BrokerSpec, stopped <-chan struct{}) error {
				if s.Settings.Int("node.id") <= c.failing {
					return errors.New("odd")
				}
				err := reportReady(s)
				others.Done()
				<-stopped
				return err
			}
			if c.failing == 1 {
				go func() {
					others.Wait()
					for _, err := os.Stat(ready); err != nil; _, err = os.Stat(ready) {
						time.Sleep(time.Millisecond)
					}
					close(stop)
				}()
			}
			code := p.Run(strings.Fields("start --brokers 3 --listen localhost:0 --ready-file " + ready + " --data " + filepath.Join(t.TempDir(), "data")))
			output := p.Err.String()
			for _, want := range c.want {
				if !strings.Contains(output, want) {
					t.Errorf("stderr does not contain %q", want)
				}
			}
			if text, _ := os.ReadFile(ready); code != cli.ExitFailure || strings.Count(string(text), "\n") != c.ready {
				t.Errorf("exit %d, ready file %q\n%s", code, text, output)
			}
		})
	}
}

func TestNodesAuthenticateAsAdminEvenWithoutAnAuthorizer(t *testing.T) {
	t.Chdir(t.TempDir()) // --tls writes a client config
	protocols := make(chan string, 3)
	p, _, _ := runFakeCluster(t, func(_ int, s BrokerSpec, _ <-chan struct{}) error {
		protocols <- fmt.Sprint(s.Settings.List("listener.security.protocol.map"))
		return nil
	}, "--tls")
	if len(protocols) == 0 {
		t.Fatalf("no broker was started: %s", p.Stderr)
	}
	if got := <-protocols; !strings.Contains(got, "CONTROLLER:SASL_SSL") {
		t.Errorf("security protocols: got %s, want SASL_SSL for the controller listener", got)
	}
}
