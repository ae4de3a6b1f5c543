//go:build synctests

package clustertest_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

func TestOnPurposeFailsAfterAPowerCut(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 2, 3, func(t *testing.T, c *clustertest.Cluster) {
		client := newClient(t, c)
		defer client.Close()
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		c.Leader("orders", 0).PowerCut()
		t.Error("this is wrong")
	})
}

// A failing run of a single seed writes a page. A run of several seeds does not.
func TestASeedThatFailsWritesAPage(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("TMPDIR", folder)
	path := filepath.Join(folder, "barnabas-failure.html")
	runFailingTest(t, "TestOnPurposeFailsAfterAPowerCut")
	if _, err := os.Stat(path); err == nil {
		t.Error("a run of several seeds wrote a page")
	}
	assertContains(t, runFailingTest(t, "TestOnPurposeFailsAfterAPowerCut$/^seed=1"), path)
	shown, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	assertContains(t, string(shown), "see its log", "</em><b>broker 1</b> fault injected: PowerCut", "the test sends Produce to broker", " and gets a response after ", "appends offset 0 to orders-0")
}
