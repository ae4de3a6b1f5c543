//go:build synctests

package clustertest_test

import (
	"context"
	"html"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
)

const markup = `<img src=x onerror="alert(1)">`

func TestOnPurposeFailsAfterAPowerCut(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 2, 3, func(t *testing.T, c *clustertest.Cluster) {
		client := newClient(t, c, kgo.ClientID(markup))
		defer client.Close()
		c.Fail("Produce error=NOT_ENOUGH_REPLICAS times=1")
		if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders"}).FirstErr(); err != nil {
			t.Fatal(err)
		}
		c.Leader("orders", 0).PowerCut()
		c.Logf("logged %s", markup)
		t.Log("before the failure")
		t.Errorf("this is wrong: %s\nin two lines", markup)
		t.Log("after the failure")
		time.Sleep(time.Second)
		t.Error("a consequence")
	})
}

// readPage returns the page whose path follows the label in a test's output.
func readPage(t *testing.T, output, label string) string {
	t.Helper()
	_, rest, _ := strings.Cut(output, label+": ")
	path, _, _ := strings.Cut(rest, "\n")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return string(text)
}

func TestTheFirstFailureWritesAPage(t *testing.T) {
	output := runFailingTest(t, "TestOnPurposeFailsAfterAPowerCut")
	assertContains(t, output, "barnabas-TestOnPurposeFailsAfterAPowerCut-seed-1-", "s logged "+markup)
	shown, escaped := readPage(t, output, "Timeline"), html.EscapeString(markup)
	assertContains(t, shown, "<b>Violation</b> this is wrong: "+escaped+"\nin two lines</p>", "after the failure", "logged "+escaped,
		"</em><b>broker 1</b> fault injected: PowerCut", "</em>fault injected: Produce error=NOT_ENOUGH_REPLICAS times=1",
		"<span>client &#34;&lt;img", "gets NOT_ENOUGH_REPLICAS for Produce from broker",
		"the test sends Produce to broker", "appends offset 0 to orders-0")
	if strings.Contains(shown, "<img") {
		t.Error("the page has unescaped text")
	}
}

func TestOnPurposeCommitsOffsets(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
		client := newClient(t, c, kgo.ConsumerGroup("g"), kgo.ConsumeTopics("in"), kgo.DisableAutoCommit())
		defer client.Close()
		produceWords(t, client, "in", "a=1 b=2")
		for range 2 {
			_ = client.CommitRecords(t.Context(), client.PollRecords(t.Context(), 1).Records()...)
		}
		t.Error("so that a page is written")
	})
}

func TestThePageShowsCommittedOffsets(t *testing.T) {
	shown := readPage(t, runFailingTest(t, "TestOnPurposeCommitsOffsets"), "Timeline")
	assertContains(t, shown, "commits offsets of group g (2 times, until ", "): in-0 at 2")
}

func TestOnPurposeFailsOnlyOnce(t *testing.T) {
	skipUnlessSubprocess(t)
	clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
		c.Brokers()[0].Kill()
		if os.Mkdir(filepath.Join(os.TempDir(), "failed"), 0o700) == nil {
			t.Error("this is wrong")
		}
	})
}

func TestAFailureThatDoesNotRecurHasAPage(t *testing.T) {
	output := runFailingTest(t, "TestOnPurposeFailsOnlyOnce")
	assertContains(t, output, "did not recur in 3 reruns")
	assertContains(t, readPage(t, output, "Timeline"), "fault injected: Kill", "did not recur")
}

func TestOnPurposeFencesAZombie(t *testing.T) {
	skipUnlessSubprocess(t)
	for name, options := range map[string][]kgo.Opt{"classic": nil, "consumer": {kgo.ServerSideBalancer()}} {
		t.Run(name, func(t *testing.T) {
			clustertest.Explore(t, 1, 1, func(t *testing.T, c *clustertest.Cluster) {
				client := newClient(t, c, kgo.TransactionalID("writer"))
				defer client.Close()
				write := func(end kgo.TransactionEndTry) {
					_ = client.BeginTransaction()
					produceWords(t, client, "in", "a=1")
					_ = client.EndTransaction(t.Context(), end)
					time.Sleep(10 * time.Second)
				}
				write(kgo.TryAbort)
				copier := c.Start("copier", func(ctx context.Context, p *clustertest.Process) error {
					p.Logf("has started")
					return copyRecords(ctx, p.Name(), append(options, kgo.SeedBrokers(c.Addresses()...), kgo.Dialer(p.Dial))...)
				})
				copier.Fail("EndTxn lose=response times=1")
				write(kgo.TryCommit)
				copier.Pause()
				copier.Replace()
				time.Sleep(time.Minute)
				copier.Resume()
				write(kgo.TryCommit)
				t.Error("so that a page is written")
			})
		})
	}
}

func TestEachClientHasALane(t *testing.T) {
	for _, protocol := range []string{"classic", "consumer"} {
		assertContains(t, readPage(t, runFailingTest(t, "TestOnPurposeFencesAZombie/"+protocol), "Timeline"),
			"<span>copier</span><span>copier zombie</span><span>the test</span>", "copier has started",
			"<b>the test</b> aborts a transaction", "<b>copier</b> is assigned in-0 in group copiers",
			"<b>copier</b> gets no response to EndTxn (commit) from broker 1, so the outcome is unknown", "<b>copier</b> commits a transaction",
			"<b>copier</b> gets epoch", "<b>copier zombie</b> resumes", "<b>copier zombie</b> gets UNKNOWN_MEMBER_ID for "+
				map[string]string{"classic": "Heartbeat", "consumer": "ConsumerGroupHeartbeat"}[protocol])
	}
}
