package client

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"pgregory.net/rapid"
)

// passThrough matches the methods of kadm that omit nothing silently: changes, requests to one broker,
// and descriptions that have a result for each name.
var passThrough = regexp.MustCompile(`^((Validate)?(Alter|Create|Delete|Update)\w+|Commit\w+|ElectLeaders|WriteTxnMarkers|` +
	`BrokerMetadata|ApiVersions|Describe(ACLs|BrokerConfigs|DelegationTokens|UserSCRAMs)|` +
	`Describe(Consumer|Share)?Groups|DescribeShareGroupOffsets|Fetch(Many)?Offsets|FindGroupCoordinators|Close)$`)

// readSources returns the files of the commands by their path below cmd/internal, without tests.
func readSources(t *testing.T) map[string]string {
	all := make(map[string]string)
	err := fs.WalkDir(os.DirFS(".."), ".", func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
			var text []byte
			text, err = os.ReadFile(filepath.Join("..", path))
			all[path] = string(text)
		}
		return err
	})
	if err != nil || all["client/admin.go"] == "" {
		t.Fatalf("cannot read the sources: %v", err)
	}
	return all
}

func TestCommandsUseOnlyCompleteListings(t *testing.T) {
	sources, own := readSources(t), ""
	for path, text := range sources {
		if strings.HasPrefix(path, "client/") {
			own += text
		}
	}
	call := regexp.MustCompile(`(?:[aA]dmin|Admin\(\w+\)|\(\*client\.Admin\))\.([A-Z]\w+)`)
	raw := regexp.MustCompile(`kadm\.New(Opt)?Client|Client\.RequestSharded`)
	// The console asks each broker itself, and checks the coordinators. The other asks only for the
	// protocols of groups that Admin has listed.
	mayList := []string{"console/groups.go", "console/view_transactions.go", "group/list.go"}
	list := regexp.MustCompile(`List(Groups|Transactions)Request`)
	for path, text := range sources {
		// A stress workload records what single brokers respond under faults.
		if strings.HasPrefix(path, "client/") || strings.HasPrefix(path, "stress/workload/") {
			continue
		}
		if use := raw.FindString(text); use != "" {
			t.Errorf("%s uses %s; use client.Admin or Session.RequestSharded", path, use)
		}
		if use := list.FindString(text); use != "" && !slices.Contains(mayList, path) {
			t.Errorf("%s sends a %s, which omits coordinators that are down; use client.Admin", path, use)
		}
		for _, match := range call.FindAllStringSubmatch(text, -1) {
			_, isKadms := reflect.TypeFor[*kadm.Client]().MethodByName(match[1])
			if isKadms && !passThrough.MatchString(match[1]) && !strings.Contains(own, "func (a *Admin) "+match[1]+"(") {
				t.Errorf("%s calls kadm's %s, whose result may be partial; give client.Admin a complete one", path, match[1])
			}
		}
	}
}

func TestSplitKeepsEveryPartitionWithinTheLimit(t *testing.T) {
	const releasedLimit = 10_000
	rapid.Check(t, func(t *rapid.T) {
		request, want := kmsg.NewPtrDescribeLogDirsRequest(), []int32(nil)
		sizes := rapid.SampledFrom([]int{0, 1, maxPartitionsPerRequest - 1, maxPartitionsPerRequest, 11_000})
		for _, size := range rapid.SliceOfN(sizes, 0, 4).Draw(t, "sizes") {
			var topic kmsg.DescribeLogDirsRequestTopic
			for range size {
				topic.Partitions, want = append(topic.Partitions, int32(len(want))), append(want, int32(len(want)))
			}
			request.Topics = append(request.Topics, topic)
		}
		var got []int32
		for _, part := range Split(request) {
			topics, before := part.(*kmsg.DescribeLogDirsRequest).Topics, len(got)
			for _, topic := range topics {
				got = append(got, topic.Partitions...)
			}
			if elements := len(topics) + len(got) - before; elements > releasedLimit || (topics == nil) != (request.Topics == nil) {
				t.Fatalf("a part has %d elements", elements)
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("partitions: got %d, want %d in the same order", len(got), len(want))
		}
	})
}

func TestRetryWaitsOnlyForAFailover(t *testing.T) {
	incomplete := func(cause error) error {
		missing := &IncompleteError{}
		missing.AddPartition("orders", 1, cause)
		return missing
	}
	for _, c := range []struct {
		err  error
		want time.Duration
	}{
		{nil, 0},
		{incomplete(kerr.LeaderNotAvailable), 0},
		{incomplete(kerr.CoordinatorNotAvailable), 0},
		{kerr.TopicAuthorizationFailed, 0},
		{incomplete(kerr.NotLeaderForPartition), time.Minute},
		{incomplete(Unavailable("connection refused")), time.Minute},
		{ExplainUnavailable(kerr.CoordinatorLoadInProgress), time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			_, err := Retry(t.Context(), time.Minute, func() (int, error) { return 0, c.err })
			if !errors.Is(err, c.err) || time.Since(began) != c.want {
				t.Errorf("%v: got %v after %v, want it after %v", c.err, err, time.Since(began), c.want)
			}
		})
	}
}

func TestInterruptedRetryKeepsThePartialResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		attempts := 0
		got, err := Retry(ctx, time.Minute, func() (string, error) {
			if attempts++; attempts == 1 {
				return "part", kerr.NotCoordinator
			}
			cancel()
			return "", ctx.Err()
		})
		if got != "part" || err != kerr.NotCoordinator {
			t.Errorf("got %q and error %v", got, err)
		}
	})
}
