//go:build synctests

package clustertest_test

import (
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

// shop holds a lock while it waits for a broker, as many services do.
type shop struct {
	mu     sync.Mutex
	client *kgo.Client
}

func (s *shop) order(t *testing.T) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}) // reported as the holder
}

func newClient(t *testing.T, c *clustertest.Cluster, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(c.Addresses()...), kgo.Dialer(c.Dial), kgo.AllowAutoTopicCreation())...)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func TestOnPurposeHangs(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.LookOften()
	clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
		s := shop{client: newClient(t, c)}
		defer s.client.Close()
		var both sync.WaitGroup
		for range 2 {
			both.Go(func() { s.order(t) })
		}
		both.Wait()
	})
}

func TestALockThatStopsTimeIsNamed(t *testing.T) {
	assertContains(t, runFailingTest(t, "TestOnPurposeHangs"), "TestOnPurposeHangs/seed=1 hangs",
		"hang_test.go:21 in clustertest_test.(*shop).order: waits for a lock",
		"hang_test.go:23 in clustertest_test.(*shop).order: probably holds that lock")
}

func TestOnPurposeLeavesAClient(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
		_ = newClient(t, c).ProduceSync(t.Context(), &kgo.Record{Topic: "orders"})
	})
}

func TestAClientThatIsLeftIsNamed(t *testing.T) {
	assertContains(t, runFailingTest(t, "TestOnPurposeLeavesAClient"), "Are all clients closed?", "updateMetadataLoop, started at", "in kgo.NewClient")
}
