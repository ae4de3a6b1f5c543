package stress

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"barnabas/cmd/internal/access"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/net/brokertest"
)

func TestBadArguments(t *testing.T) {
	t.Chdir(t.TempDir())
	for arguments, want := range map[string]string{
		"--rate 0":                   "--rate: got 0",
		"--rate 10000 --duration 1h": "1s to 6m0s",
		"--partitions 33":            "--partitions: got 33",
		"--fault true":               "each --fault needs one --heal",
		"--fault true --heal=":       "is empty",
		"--targets leader":           "no effect without --fault",
		"--workloads queues":         "share-groups",
		"--request-faults slow":      "delay",
		"--prefix a;b":               "--prefix",
		"-c cleanup.policy=compact":  "would look lost",
		"-c segment.ms":              "want key=value",
		"--history a --report ./a":   "named by two",
		"--history .":                "not a regular file",
		"--junit absent/a":           "absent/a",
	} {
		h := clitest.New(Command())
		if code := h.Run(strings.Fields("stress " + arguments)); code == cli.ExitOK || !strings.Contains(h.Err.String(), want) {
			t.Errorf("%s: got exit code %d and %q, want %q", arguments, code, h.Err.String(), want)
		}
	}
	if left, _ := os.ReadDir("."); len(left) > 0 {
		t.Errorf("files were left behind: %v", left)
	}
}

// runInconclusive runs the command in a new working directory, and expects an inconclusive run.
func runInconclusive(t *testing.T, h *clitest.Harness, broker *brokertest.Broker, arguments ...string) (r result) {
	t.Helper()
	t.Chdir(t.TempDir())
	h.Dial, h.Environ = cli.DialTCP, []string{"PATH=" + os.Getenv("PATH")}
	code := h.Run(append([]string{"stress", "--json", "-b", broker.Address()}, arguments...))
	if err := json.Unmarshal([]byte(h.Out.String()), &r); err != nil || code != cli.ExitFailure || r.Verdict != inconclusive {
		t.Fatalf("got exit code %d, want an inconclusive run:\n%s%s", code, h.Out.String(), h.Err.String())
	}
	assertFileHas(t, "barnabas-stress.xml", `errors="1"`)
	return r
}

func assertFileHas(t *testing.T, path, want string) {
	t.Helper()
	if text, err := os.ReadFile(path); !strings.Contains(string(text), want) {
		t.Errorf("%s lacks %q: %v\n%s", path, want, err, text)
	}
}

func TestDeniedWorkloadIsNamed(t *testing.T) {
	broker := brokertest.Start(t)
	broker.Fail("FindCoordinator error=TRANSACTIONAL_ID_AUTHORIZATION_FAILED")
	r := runInconclusive(t, clitest.New(Command()), broker, "--duration=1s", "--workloads=transactions")
	if !strings.Contains(r.Omitted["transactions"], "AUTHORIZATION_FAILED") || len(r.Workloads) != 1 {
		t.Errorf("got the workloads %v, and %v omitted", r.Workloads, r.Omitted)
	}
}

func TestDeniedTargetRulesOutAPass(t *testing.T) {
	broker := brokertest.Start(t, "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
		"allow.everyone.if.no.acl.found=true")
	h := clitest.New(Command(), access.ACLCommand())
	h.Dial = cli.DialTCP
	h.Run([]string{"acl", "allow", "other", "all", "--cluster", "--yes", "-b", broker.Address()})
	h.Out.Reset()
	r := runInconclusive(t, h, broker, "--duration=1m", "--workloads=producers",
		"--fault=exit", "--heal=exit", "--fault-interval=0s", "--fault-duration=0s")
	if !strings.Contains(r.Notes[0], "on the controller: CLUSTER_AUTHORIZATION_FAILED") {
		t.Errorf("notes: got %q, want the denied request", r.Notes)
	}
}
