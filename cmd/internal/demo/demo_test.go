package demo

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/client"
	"barnabas/cmd/internal/console"
	"barnabas/cmd/internal/start"
)

// visitor uses a console's API as its page does.
type visitor struct {
	*testing.T
	page, token string
}

type topicCounts struct {
	Partitions, Offline int
	UnderReplicated     int `json:"under_replicated"`
}

// total sums the counts of all topics.
func (r reply) total() (sum topicCounts) {
	for _, t := range r.Data.Topics {
		sum = topicCounts{sum.Partitions + t.Partitions, sum.Offline + t.Offline, sum.UnderReplicated + t.UnderReplicated}
	}
	return sum
}

type reply struct {
	Error  string
	Outage *struct {
		Reason string
		Since  int64
	}
	Data struct {
		Demo    console.DemoCounts
		Brokers []struct {
			Leaders int
			InSync  int `json:"in_sync"`
		}
		Topics  []topicCounts
		Events  []struct{ Text string }
		Changes json.RawMessage

		Transactions []struct {
			ID      string
			Started int64
		}
		Records json.RawMessage
	}
}

func (v visitor) must(err error) {
	v.Helper()
	if err != nil {
		v.Fatal(err)
	}
}

// call sends a GET request, or a POST request if there is a body.
func (v visitor) call(path, body string) (result reply) {
	v.Helper()
	r, err := http.NewRequest(http.MethodGet, v.page+"api/"+path, strings.NewReader(body))
	if v.must(err); body != "" {
		r.Method = http.MethodPost
	}
	r.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + v.token}}
	response, err := http.DefaultClient.Do(r)
	v.must(err)
	defer response.Body.Close()
	v.must(json.NewDecoder(response.Body).Decode(&result))
	return result
}

// poll waits until isDone, and otherwise fails with the state that it has returned.
func poll(t *testing.T, what string, isDone func() (bool, any)) {
	t.Helper()
	for ticks, deadline := time.Tick(100*time.Millisecond), time.Now().Add(time.Minute); ; <-ticks {
		if ok, state := isDone(); ok {
			return
		} else if time.Now().After(deadline) {
			t.Fatalf("timed out waiting for %s: %+v", what, state)
		}
	}
}

func (v visitor) await(what, path string, isWanted func(reply) bool) (r reply) {
	v.Helper()
	poll(v.T, what, func() (bool, any) {
		r = v.call(path, "")
		return r.Error == "" && isWanted(r), r
	})
	return r
}

func (v visitor) awaitEvent(pattern string) {
	v.Helper()
	v.await(pattern, "events", func(r reply) bool {
		return slices.ContainsFunc(r.Data.Events, func(e struct{ Text string }) bool { return regexp.MustCompile(pattern).MatchString(e.Text) })
	})
}

func (v visitor) inject(broker int, action string) {
	v.Helper()
	poll(v.T, action, func() (bool, any) { // a flip needs the first checkpoint
		r := v.call("faults", fmt.Sprintf(`{"broker": %d, "action": %q}`, broker, action))
		return r.Error == "", r
	})
}

func TestDemo(t *testing.T) {
	const internalTopics = 4 // of groups, transactions and the registry, with one partition each
	home := t.TempDir()
	t.Setenv("TMPDIR", home)
	h, stopped, code := clitest.New(Command(start.NewRuntime())), make(chan struct{}), 0
	h.Dial, h.Environ = cli.DialTCP, []string{"XDG_CACHE_HOME=" + t.TempDir(), "BARNABAS_NODE_ID=for another broker"}
	h.NotifyStop = func() (<-chan struct{}, func()) { return stopped, func() {} }
	var running sync.WaitGroup
	running.Go(func() { code = h.Run([]string{"demo", "--listen", "127.0.0.1:0"}) })
	interrupt := sync.OnceFunc(func() { close(stopped); running.Wait() })
	defer interrupt()
	poll(t, "the demo", func() (bool, any) { return strings.Contains(h.Err.String(), "ready in"), h.Err.String() })
	summary := regexp.MustCompile(`listeners +(\S+),.*\n +console +(\S+/)\n +token file +(.+)`).FindStringSubmatch(h.Err.String())
	token, err := os.ReadFile(summary[3])
	v := visitor{t, summary[2], strings.TrimSpace(string(token))}
	v.must(err)
	cluster, err := client.NewClusterFlags(&h.Program, summary[1:2], "") // broker 1
	v.must(err)
	awaitHealth := func() {
		t.Helper()
		before, since := v.call("cluster", "").Data.Demo, time.Now()
		r := v.await("the verification of all orders", "cluster", func(r reply) bool {
			counts := r.Data.Demo
			return r.Outage == nil && min(counts.Consumed, counts.Verified) > max(before.Acknowledged+before.Waiting, initialOrders) &&
				r.total() == topicCounts{Partitions: partitions + brokers + internalTopics}
		})
		if r.Data.Demo.Lost != 0 {
			t.Fatalf("got %+v, want nothing lost", r.Data.Demo)
		}
		v.await("a new transaction", "transactions", func(r reply) bool {
			open := r.Data.Transactions
			return len(open) == 1 && open[0].ID == "cashier" && open[0].Started >= since.UnixMilli()
		})
	}
	awaitHealth()

	v.inject(2, "flip")
	began := time.Now()
	v.inject(2, "kill")
	v.inject(3, "kill")
	late, err := console.Start(console.Options{Cluster: cluster, Listen: "127.0.0.1:0"})
	v.must(err)
	defer late.Close()
	for page, knowsAge := range map[visitor]bool{v: true, {t, late.URL, ""}: false} {
		r := page.await("the outage", "cluster", func(r reply) bool {
			return r.Outage != nil && r.Outage.Reason == "the controller quorum is lost: 2 of 3 voters unresponsive"
		})
		if knowsAge && time.UnixMilli(r.Outage.Since).Sub(began).Abs() > 20*time.Second {
			t.Errorf("the metadata is from %v, want about %v", time.UnixMilli(r.Outage.Since), began)
		}
		b, topics := r.Data.Brokers, r.Data.Topics
		offline := r.total().Offline
		if b[1].Leaders+b[1].InSync+b[2].Leaders+b[2].InSync != 0 || offline == 0 || offline != r.total().Partitions-b[0].Leaders {
			t.Errorf("got brokers %+v and topics %+v, want all partitions offline that broker 1 does not lead", b, topics)
		}
	}
	late.Close()
	v.inject(2, "restart")
	v.awaitEvent("quorum is restored")
	v.awaitEvent("Broker 2 found corruption in orders-[0-5], offsets [0-9]+ to")
	v.awaitEvent("Broker 2 repaired orders-[0-5] with [1-9][0-9]* bytes")
	v.await("the fencing of broker 3", "cluster", func(r reply) bool { return r.total().Offline == 0 })
	v.inject(3, "restart")
	awaitHealth()

	v.await("a decoded payment", "records?name=payments", func(r reply) bool {
		return strings.Contains(string(r.Data.Records), "amount")
	})

	review := v.call("elections", "{}")
	if r := v.call("cluster", ""); review.Error != "" || r.Data.Brokers[2].Leaders != 0 {
		t.Errorf("review of the election: got %q and brokers %+v, want no leader on broker 3", review.Error, r.Data.Brokers)
	}
	if r := v.call("elections", fmt.Sprintf(`{"confirmed": %s}`, review.Data.Changes)); r.Error != "" {
		t.Error(r.Error)
	}
	v.await("the preferred leaders", "cluster", func(r reply) bool { return r.Data.Brokers[2].Leaders >= partitions/brokers })

	// These orders have been consumed and verified before they disappear.
	admin, err := cluster.NewClient()
	v.must(err)
	defer admin.Close()
	var offsets kadm.Offsets
	offsets.AddOffset(topic, 0, 7, -1)
	poll(t, "DeleteRecords", func() (bool, any) {
		deleted, err := kadm.NewClient(admin).DeleteRecords(t.Context(), offsets)
		return err == nil && deleted.Error() == nil, deleted
	})
	v.await("the loss", "cluster", func(r reply) bool { return r.Data.Demo.Lost > 0 })

	v.inject(1, "pause")
	interrupt()
	if left, _ := os.ReadDir(home); code != cli.ExitViolation || !strings.HasSuffix(h.Err.LastLine(), "lost 7") || len(left) > 0 {
		t.Errorf("got exit code %d, files %v and output %s, want 7 lost records and no files", code, left, h.Err.String())
	}
}

func TestLedger(t *testing.T) {
	var l ledger
	for range 5 {
		l.add()
	}
	l.consume(0) // before its acknowledgment
	for number := range int64(5) {
		l.complete(placement{number, 0, number}, number < 4)
	}
	for _, number := range []int64{0, 1, 1, 4, 99} {
		l.consume(number)
	}
	for range 2 { // order 1 is missing, 2 was overwritten, and 3 is above the high watermark
		l.compare(l.expected(0), map[int64]int64{0: 0, 2: 4}, 3)
	}
	if want := (console.DemoCounts{Acknowledged: 4, Consumed: 2, Verified: 1, Lost: 2}); l.Counts() != want {
		t.Errorf("got %+v, want %+v", l.Counts(), want)
	}
	expected := l.expected(0)
	for range ledgerOrders {
		l.add()
	}
	if l.compare(expected, nil, 10); len(l.orders) != ledgerOrders || l.Counts().Lost != 2 {
		t.Errorf("after the oldest orders have expired: got %d orders and %+v", len(l.orders), l.Counts())
	}
	r := newOrder(12)
	r.Value[len(r.Value)-3] ^= 1
	if _, isIntact := parseOrder(r.Key, r.Value); isIntact {
		t.Errorf("%s is intact", r.Value)
	}
}
