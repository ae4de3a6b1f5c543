package chaos

import (
	"encoding/xml"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/sim/page"
)

// TestMain makes the test binary the service under test if it is started with "service MODE".
func TestMain(m *testing.M) {
	if len(os.Args) < 3 || os.Args[1] != "service" {
		doubtfulQuietPeriod = quietPeriod // the services here commit only what they have finished
		os.Exit(runInOwnTempDir(m))
	}
	switch mode := os.Args[2]; mode {
	case "exit":
		fmt.Print("\x1b[2Jno such module")
		os.Exit(3)
	case "isolated": // exits if another instance has its port or its directory
		listener, err := net.Listen("tcp", "127.0.0.1:"+os.Getenv(instancePortEnv))
		if err == nil && os.Mkdir(filepath.Join(os.Getenv(instanceDirEnv), "lock"), 0o700) == nil {
			defer listener.Close()
			fmt.Println("started", os.Getenv("BARNABAS_INSTANCE"))
			serve("none", nil)
		}
	case "chaos":
		runChaos(newHarness(), "", os.Args[3:]...)
	case "idle":
		listener, _ := net.Listen("tcp", "127.0.0.1:0")
		_, _ = listener.Accept()
	case "register":
		if err := registerSchema(); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
	case "parent":
		_ = exec.Command(os.Args[0], "service", "child", os.Args[3]).Run()
	case "child":
		if conn, err := net.Dial("tcp", os.Args[3]); err == nil {
			_, _ = io.Copy(io.Discard, conn)
		}
	default:
		serve(mode, os.Args[3:])
	}
}

// runInOwnTempDir keeps the files of other programs from looking like parked sends.
func runInOwnTempDir(m *testing.M) int {
	dir, err := os.MkdirTemp("", "")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	os.Setenv("TMPDIR", dir)
	return m.Run()
}

func newHarness() *clitest.Harness {
	h := clitest.New(Command(), VerifyCommand())
	h.Dial, h.Environ, h.Invocation = cli.DialTCP, os.Environ(), "barnabas"
	return h
}

// runChaos runs one short seed with the test binary as the service.
func runChaos(h *clitest.Harness, flags string, mode ...string) int {
	return runShape(h, strings.Fields("--input orders --output invoices "+flags), mode...)
}

// runShape is runChaos without its topics.
func runShape(h *clitest.Harness, flags []string, mode ...string) int {
	program, _ := os.Executable()
	const defaults = "chaos --seeds 1 --duration 1s --brokers 1 --partitions 1 --instances 1 --reruns 0 --report none --junit none"
	words := append(strings.Fields(defaults), flags...)
	if !slices.Contains(flags, "--inject") && !slices.Contains(flags, "--faults=brokers") {
		words = append(words, "--faults", "requests")
	}
	return h.Run(append(append(words, "--", program, "service"), mode...))
}

func assertResult(t *testing.T, h *clitest.Harness, code, wantCode int, wants ...string) {
	t.Helper()
	output := h.Out.String() + h.Err.String()
	if code != wantCode {
		t.Errorf("exit code: got %d, want %d\n%s", code, wantCode, output)
	}
	for _, want := range wants {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q:\n%s", want, output)
		}
	}
}

func TestACorrectServicePassesWithTheRecordsOfAFile(t *testing.T) {
	t.Parallel()
	h, file := newHarness(), clitest.WriteUTF16File(t, "a:1\r\nb:2\r\n\r\na:3\r\n")
	code := runChaos(h, "--faults=brokers --expect ordered --match value -K : --file "+file, "none")
	assertResult(t, h, code, cli.ExitOK, "baseline: 3 inputs, 3 outputs",
		"seed 1: ordered holds: 3 inputs, ", "tested: brokers")
}

func TestALostRecordIsNamedInEveryReport(t *testing.T) {
	t.Parallel()
	h, dir := newHarness(), t.TempDir()
	pageFile, junitFile := filepath.Join(dir, "page.html"), filepath.Join(dir, "junit.xml")
	code := runChaos(h, "--first-seed 7 --max-delay 1s --faults instances --report "+pageFile+" --junit "+junitFile, "lossy", t.TempDir())
	assertResult(t, h, code, cli.ExitViolation, "seed 7: at-least-once is violated: 50 inputs, ", "1 lost", `input "record-20" at offset`,
		"faults can differ", "barnabas chaos --duration 1s", "--input orders --output invoices", "--seed 7 -- ", " service lossy ")
	if page, err := os.ReadFile(pageFile); err != nil || !strings.Contains(string(page), "record-20") ||
		!strings.Contains(string(page), `title="lost: 19 to 19" style="left:38.00%;width:2.00%"`) {
		t.Errorf("the page lacks the record or its range: %v", err)
	}
	var report struct {
		Suite page.JUnitSuite `xml:"testsuite"`
	}
	encoded, _ := os.ReadFile(junitFile)
	err := xml.Unmarshal(encoded, &report)
	if s := report.Suite; err != nil || s.Failures != 1 || !strings.Contains(s.Cases[0].Failure.Text, "record-20") {
		t.Errorf("JUnit XML: want one failure that names the record: %v\n%s", err, encoded)
	}
}

func TestAServiceThatCannotBeTestedNeverPasses(t *testing.T) {
	for _, row := range []struct{ flags, mode, want string }{
		{"", "exit", "exited before any fault: exit status 3\nThe last output of instance-1:\n  \\x1b[2Jno such module"},
		{"--timeout 1s", "idle", "has not connected within 1s"},
		{"--match-output value", "none", `no output matches an input: the first input has the ID "record-`},
		{"", "filter", "inconclusive: the service does not meet at-least-once even without faults: 50 inputs, 25 outputs"},
		{"--set nonsense", "none", "invalid config nonsense"},
	} {
		t.Run(row.mode, func(t *testing.T) {
			t.Parallel()
			h := newHarness()
			assertResult(t, h, runChaos(h, row.flags, row.mode), cli.ExitFailure, row.want)
		})
	}
}

func TestNoChildSurvivesAnInterrupt(t *testing.T) {
	t.Parallel()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	h, interrupt, exitCode := newHarness(), make(chan struct{}), make(chan int)
	h.NotifyStop = func() (<-chan struct{}, func()) { return interrupt, func() {} }
	junitFile := filepath.Join(t.TempDir(), "junit.xml")
	go func() { exitCode <- runChaos(h, "--junit "+junitFile, "parent", listener.Addr().String()) }()
	_ = listener.SetDeadline(time.Now().Add(time.Minute))
	child, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer child.Close() // ends a child that has survived
	close(interrupt)
	assertResult(t, h, <-exitCode, cli.ExitFailure, "interrupted")
	if report, err := os.ReadFile(junitFile); !strings.Contains(string(report), `<error message="interrupted`) {
		t.Errorf("JUnit XML: want the interrupted run: %v\n%s", err, report)
	}
	_ = child.SetDeadline(time.Now().Add(30 * time.Second))
	if _, err := child.Read(make([]byte, 1)); os.IsTimeout(err) {
		t.Error("the program's child is still running")
	}
}

func TestBadInputIsRejectedBeforeAnythingStarts(t *testing.T) {
	write := func(content string) string {
		path := filepath.Join(t.TempDir(), "orders")
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for flags, want := range map[string]string{
		"--output json":         "use --json",
		"--expect exactly_once": "did you mean exactly-once?",
		"--expect ordered":      "needs an ID that tells the records of one key apart",
		"--match header":        "want key, value, header:NAME or json:FIELD",
		"--input orders":        "is given twice",
		"--input b --file-format json --file " + write(`{"topic":"c","value":""}`): `topic "c" is not an --input`,
		"--check=":                      "--check is empty",
		"--input-command true":          "cannot be combined with --input",
		"--check true --trust-baseline": "has no effect",
		"--max-delay 2m":                "want 1s to the --timeout",
		"--reruns -1":                   "want at least 0",
		"--inject Kill":                 "needs a Broker or an Instance",
		"--inject aborts --faults all":  "cannot be combined with --faults",
		"--seed 3":                      "cannot be combined",
		"--instances 17":                "want 1 to 16",
		"--rate 1000000":                "at most 200000 records",
		"-K :":                          "no --file",
		"--file " + write("\n"):         "has no records",
		"--file " + write("one\n"):      "line 1 has no key",
		"--file " + write("") + "-x":    "orders-x",

		"--file-format json --file " + write(`{"key":"a","value":""}`+"\n{"): "line 2: ",
		"--expect ordered --match value -K : --file " + write("a:1\nb:2\n"):  "cannot check the order",
		"--match value --file " + write(strings.Repeat("x", 1<<20)):          "line 1: the line is too long",
		"--match value --file " + write(strings.Repeat("x\n", 200_001)):      "exceeds the limit",
	} {
		h := newHarness()
		if code := runChaos(h, flags, "exit"); code == cli.ExitOK || !strings.Contains(h.Err.String(), want) {
			t.Errorf("%s: got exit code %d and %q, want an error with %q", flags, code, h.Err.String(), want)
		}
	}
	h := newHarness()
	assertResult(t, h, h.Run(strings.Fields("chaos --input a --output b no-such-program --flag")), cli.ExitFailure,
		`cannot run the program "no-such-program"`)
}

func TestAGeneratedRecordHasEveryKindOfID(t *testing.T) {
	for text, want := range map[string]string{
		"key": "record-5", "header:trace": "record-5", "json:id": "record-5", "json:order.id": "record-5", "json:number": "5",
	} {
		m, _ := parseMatcher("match", text)
		if got, _ := m.id((&inputSource{id: m, topics: []string{"orders"}}).record(4)); got != want {
			t.Errorf("--match %s: got ID %q, want %q", text, got, want)
		}
	}
}
