package main

import (
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/simulate"
	"barnabas/cmd/internal/start"
	"barnabas/core/mutant"
	"barnabas/sim"
)

// testProgram is the whole command tree with a fake broker and a fake simulator.
type testProgram struct {
	*clitest.Harness
	start.Runtime
}

func newTestProgram() *testProgram {
	p := &testProgram{clitest.New(), start.Runtime{Serve: func(start.BrokerSpec, <-chan struct{}) error { return nil }}}
	p.Root = commands(&p.Runtime, &simulate.Simulator{
		RunSeed: func(o sim.Options) sim.Result { return sim.Result{Seed: o.Seed, Virtual: o.Virtual} },
		Profiles: func() []sim.Profile {
			return []sim.Profile{{Name: "swarm", Doc: "all"}, {Name: "no-faults", Doc: "none"}}
		},
		EnableMutant: func(mutant.ID) {},
	})
	return p
}

// commandNode is a command with its place in the tree.
type commandNode struct {
	Command *cli.Command
	Path    string // the command's words after the program name
	Flags   *pflag.FlagSet
}

// allCommands returns the root and its descendants, in the order of help.
func allCommands() (all []commandNode) {
	var visit func(c *cli.Command, path string)
	visit = func(c *cli.Command, path string) {
		flags := cli.NewFlagSet(c)
		if c.Prepare != nil {
			c.Prepare(&cli.Program{}, flags)
		}
		all = append(all, commandNode{c, path, flags})
		for _, sub := range c.Subcommands {
			visit(sub, strings.TrimSpace(path+" "+sub.Name))
		}
	}
	visit(newTestProgram().Root, "")
	return all
}

// TestUsage checks the exit code and the first line of output for invalid and unusual command
// lines.
func TestUsage(t *testing.T) {
	for _, c := range []struct {
		words string
		code  int
		want  string // prefix of stdout if the code is 0, otherwise of stderr
	}{
		{"", 2, "barnabas: a Kafka-compatible broker with a deterministic simulator"},
		{"--help", 0, "barnabas: a Kafka-compatible broker with a deterministic simulator"},
		{"help", 0, "barnabas: a Kafka-compatible broker with a deterministic simulator"},
		{"help sim run", 0, "barnabas sim run: run seeds and check the invariants"},
		{"sim run -h", 0, "barnabas sim run: run seeds and check the invariants"},
		{"help configs", 0, "SETTING"},
		{"help strat", 2, `barnabas help: unknown command "strat"; did you mean barnabas start`},
		{"help start now", 2, `barnabas help: barnabas start has no subcommands`},
		{"strat", 2, `barnabas: unknown command "strat"; did you mean barnabas start`},
		{"sim", 2, "barnabas sim: run deterministic simulations of a cluster"},
		{"sim rnu", 2, `barnabas sim: unknown command "rnu"; did you mean barnabas sim run`},
		{"topic --yes list delete a", 2, `barnabas topic: flag "--yes" must come after the command`},
		{"topic create a --help --bogus", 0, "barnabas topic create: "},
		{"backup --help", 0, "barnabas backup: "},
		{"backup --bogus list", 2, "barnabas backup create: unknown flag --bogus"},
		{"help --help", 0, "barnabas help: "},
		{"start --hepl", 2, "barnabas start: unknown flag --hepl; did you mean --help?"},
		{"version", 0, "barnabas "},
		{"--version", 0, "barnabas "},
		{"version now", 2, `barnabas version: unexpected argument "now"`},
		{"start --lisen x", 2, "barnabas start: unknown flag --lisen; did you mean --listen"},
		{"start --listen", 2, "barnabas start: flag needs an argument: --listen"},
		{"start --listen localhost", 2, `barnabas start: --listen: "localhost" has no port; want HOST:PORT, with port 0 for a free one`},
		{"start --listen ::1:9092", 2, `barnabas start: --listen: invalid host "::1" in "::1:9092"; write an IPv6 address in brackets, such as [::1]:9092`},
		{"start --set num.partitions", 2, `barnabas start: --set "num.partitions": want key=value`},
		{"start --set num.partition=1", 2, "barnabas start: num.partition (flag --set): unknown config; the nearest is num.partitions"},
		{"start --set num.partitions=0", 2, "barnabas start: num.partitions=0 (flag --set) is too small: use 1 or more"},
		{"start --data a,b", 2, `barnabas start: --data "a,b" contains a comma`},
		{"start --faults=localhost", 2, `barnabas start: --faults: "localhost" has no port; want HOST:PORT, with port 0 for a free one`},
		{"start data", 2, `barnabas start: unexpected argument "data"`},
		{"start --config /does/not/exist", 1, "barnabas start: could not read the config file: open /does/not/exist:"},
		{"topic", 2, "barnabas topic: create, describe, alter, delete, copy and restore topics"},
		{"topic lst", 2, `barnabas topic: unknown command "lst"; did you mean barnabas topic list`},
		{"topic list orders", 2, `barnabas topic list: unexpected argument "orders"`},
		{"topic list -b localhost", 1, "barnabas topic list: cannot reach localhost:9092: nobody there"},
		{"topic list -b localhost,", 2, `barnabas topic list: --bootstrap-server "localhost," has an empty entry`},
		{"topic create --topic foo", 2, "barnabas topic create: unknown flag --topic: pass the topic as an argument, as in barnabas topic create TOPIC..."},
		{"consume -t p1", 2, "barnabas consume: unknown flag -t: pass the topic as an argument, as in barnabas consume TOPIC... [flags]"},
		{"consume -y p1", 2, "barnabas consume: unknown flag -y; --help lists the flags"},
		{"explain -1", 0, "-1  UNKNOWN_SERVER_ERROR\n"},
		{"explain -1 --output json", 0, `{"`},
		{"explain -- -1", 0, "-1  UNKNOWN_SERVER_ERROR\n"},
		{"explain -7", 2, "barnabas explain: unknown error code -7"},
		{"topic list -b localhost:1", 1, "barnabas topic list: cannot reach localhost:1: nobody there; is the broker running? Restart it, or specify another with -b"},
		{"topic describe --output yaml", 2, `barnabas topic describe: --output "yaml" is not one of table, json`},
		{"topic describe orders -b localhost:1", 1, "barnabas topic describe: cannot reach localhost:1: nobody there; is the broker running? Restart it, or specify another with -b"},
		{"topic create", 2, "barnabas topic create: specify a topic"},
		{"topic create x -p 0", 2, "barnabas topic create: --partitions and --replication-factor must be at least 1"},
		{"topic alter x", 2, "barnabas topic alter: specify a change: --partitions N, --set key=value or --unset key"},
		{"topic alter x --set a", 2, `barnabas topic alter: --set "a": want key=value`},
		{"topic alter x --unset retention", 2, "barnabas topic alter: unknown topic config retention; the nearest is retention.ms"},
		{"topic delete a,b --if-exists", 2, `barnabas topic delete: "a,b" is not a topic name`},
		{"topic delete a --yes --command-config=", 2, "barnabas topic delete: --command-config is empty"},
		{"quota remove --user= --client-id x", 2, "barnabas quota remove: --user is empty"},
		{"backup --to d --rate=", 2, "barnabas backup create: --rate is empty"},
		{"quota set --user a --produce 500.000", 2, "barnabas quota set: --produce: want bytes per second"},
		{"migrate verify --source a --target b --exclude-topics=", 1, "barnabas migrate verify: "},
		{"group reset g --to 0 --topic=", 2, `barnabas group reset: invalid argument "" for "-t, --topic" flag`},
		{"sim compare d --arm name=late,linger.ms=50", 2, `barnabas sim compare: arm "name=late,linger.ms=50": the name`},
		{"sim compare d --arm name=a --arm brokers=03", 2, `barnabas sim compare: arm "brokers=03": it has the same settings as arm "a"`},
		{"produce", 2, "barnabas produce: specify exactly one topic"},
		{"produce a -p -2", 2, "barnabas produce: --partition -2 is out of range: must be at least 0, or -1 for any"},
		{"produce a b", 2, "barnabas produce: specify exactly one topic"},
		{"produce a -z zip", 2, `barnabas produce: --compression "zip" is not one of none, gzip, snappy, lz4, zstd; did you mean gzip`},
		{"produce a -a 2", 2, `barnabas produce: --acks "2" is not one of all, 1, 0`},
		{"produce a -H x", 2, `barnabas produce: --header: invalid header "x"; want name=value`},
		{"produce a --batch-bytes 1", 2, "barnabas produce: --batch-bytes 1 is out of range: must be 1024 to 1073741824"},
		{"produce a -b x:y", 2, `barnabas produce: --bootstrap-server: invalid port "y" in "x:y"`},
		{"produce a -b a:1,b:2", 1, "barnabas produce: cannot reach a:1: nobody there; is the broker running?"},
		{"consume", 2, "barnabas consume: specify at least one topic"},
		{"consume orders-*", 2, `barnabas consume: ["orders-*"] contains an invalid topic name; add --pattern to match a regular expression`},
		{"consume ( --pattern", 2, "barnabas consume: --pattern: error parsing regexp: missing closing )"},
		{"consume a -n 0", 2, "barnabas consume: --count 0 is out of range: must be at least 1"},
		{"consume a -f %s --output json", 2, "barnabas consume: --format cannot be used with --output json"},
		{"consume a -o middle", 2, `barnabas consume: invalid --offset "middle": use start, end, N, -N, @MS`},
		{"consume a -o @noon", 2, `barnabas consume: invalid time in --offset "@noon": use Unix milliseconds, 2006-01-02T15:04:05Z`},
		{"sim run --seed x", 2, `barnabas sim run: invalid argument "x" for "--seed" flag`},
		{"sim run --seed 1 --seeds 2", 2, "barnabas sim run: --seed cannot be used with --seeds or --first-seed"},
		{"sim run --seed 1 --first-seed 2", 2, "barnabas sim run: --seed cannot be used with"},
		{"sim run --seeds 0", 2, "barnabas sim run: --seeds 0 is out of range: must be 1 to"},
		{"sim run --first-seed 18446744073709551615 --seeds 2", 2, "barnabas sim run: --first-seed 18446744073709551615 with --seeds 2 exceeds"},
		{"sim run --first-seed 18446744073709551615", 0, "SEED"},
		{"sim run --seed 0", 0, "SEED"},
		{"sim run --minutes 0", 2, "barnabas sim run: --minutes 0 is out of range"},
		{"sim run --minutes -1", 2, "barnabas sim run: --minutes -1 is out of range"},
		{"sim run --minutes NaN", 2, `barnabas sim run: invalid argument "NaN" for "--minutes" flag`},
		{"sim run --minutes 1e300", 2, "barnabas sim run: --minutes 1e+300 is out of range"},
		{"sim run --brokers 0", 2, "barnabas sim run: --brokers 0 is out of range: must be 1 to 1000"},
		{"sim run --clients -1", 2, "barnabas sim run: --clients -1 is out of range: must be 1 to 1000"},
		{"sim run --seeds 2 --history h", 2, "barnabas sim run: --history h holds one run, but there are 2 seeds; use --seed S"},
		{"sim run --jobs 0", 2, "barnabas sim run: --jobs 0 is out of range: must be 1 to 1000"},
		{"sim run --output yaml", 2, `barnabas sim run: --output "yaml" is not one of table, json; did you mean table`},
		{"sim run --profile swam", 2, `barnabas sim run: unknown profile "swam"; did you mean swarm? (--profile help lists them)`},
		{"sim run --profile help", 0, "swarm                  all\nno-faults              none\n"},
		{"sim run --mutant ack-before-sink", 2, `barnabas sim run: unknown mutant "ack-before-sink"; did you mean ack-before-sync? (barnabas sim mutants lists them)`},
		{"sim mutants --output yaml", 2, `barnabas sim mutants: --output "yaml" is not one of table, json`},
	} {
		p := newTestProgram()
		code := p.Run(strings.Fields(c.words))
		output := p.Err.String()
		if c.code == 0 {
			output = p.Out.String()
		}
		if code != c.code || !strings.HasPrefix(output, c.want) {
			t.Errorf("%s: exit %d, want %d\n said %s\n want %s", c.words, code, c.code, output, c.want)
		}
		if code == 2 && p.Out.String() != "" {
			t.Errorf("%s: wrong usage wrote data: %s", c.words, p.Out.String())
		}
	}
}

func TestHelpNamesEveryFlagAndSetting(t *testing.T) {
	for _, c := range []struct{ words, want string }{
		{"help start", "--listen --data --ready-file --config --set HOST:PORT barnabas-data"},
		{"help topic list", "-b --bootstrap-server HOST:PORT localhost:9092 --output BARNABAS_BOOTSTRAP_SERVER"},
		{"help topic describe", "[TOPIC...] -b --bootstrap-server --output"},
		{"help sim run", "--seed --seeds --first-seed --minutes --brokers --clients --profile --mutant --jobs --keep-going --save --output"},
		{"help configs", "node.id (broker.id) journal.segment.bytes 16777216"},
	} {
		p := newTestProgram()
		p.Run(strings.Fields(c.words))
		for _, word := range strings.Fields(c.want) {
			if !strings.Contains(p.Out.String(), word) {
				t.Errorf("%s does not say %s:\n%s", c.words, word, p.Out.String())
			}
		}
	}
}

func TestPanicIsExitOne(t *testing.T) {
	p := newTestProgram()
	p.Serve = func(start.BrokerSpec, <-chan struct{}) error { panic("broken") }
	if code := p.Run([]string{"start"}); code != 1 || !strings.Contains(p.Err.String(), "internal error: broken\ngoroutine") {
		t.Errorf("exit %d: %s", code, p.Err.String())
	}
}

func TestUnwritableOutputIsExitOne(t *testing.T) {
	for _, words := range []string{"version", "sim run", "sim run --output json", "sim mutants", "help"} {
		p := newTestProgram()
		p.Stdout = io.Writer(clitest.FailingWriter{})
		if code := p.Run(strings.Fields(words)); code != 1 || !strings.HasSuffix(p.Err.LastLine(), ": no space") {
			t.Errorf("%s: exit %d: %s", words, code, p.Err.String())
		}
	}
}

// TestCommandsRejectANonKafkaListener points commands at a listener that accepts connections but is not a Kafka broker.
func TestCommandsRejectANonKafkaListener(t *testing.T) {
	t.Parallel()
	// The subtests only wait, so they all run at once, whatever -test.parallel is.
	var subtests sync.WaitGroup
	defer subtests.Wait()
	for name, response := range map[string]func(net.Conn){
		"connection closed by peer": func(conn net.Conn) { _ = conn.Close() },
		"a response size of 1213486160 bytes is not the Kafka protocol": func(conn net.Conn) {
			_, _ = io.WriteString(conn, "HTTP/1.1 400 Bad Request\r\n\r\n")
		},
		"timed out": func(net.Conn) {},
	} {
		for _, words := range []string{"topic list", "topic create x", "consume x", "produce x"} {
			test := func(t *testing.T) {
				if name == "timed out" { // waits for the client's timeout
					if os.Getenv("TEST_FULL") != "1" {
						t.Skip("runs only with TEST_FULL=1")
					}
				}
				listener, err := net.Listen("tcp", "127.0.0.1:0")
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = listener.Close() })
				go func() {
					var taken []net.Conn // referenced so that finalizers do not close them
					for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
						taken = append(taken, conn)
						response(conn)
					}
					runtime.KeepAlive(taken)
				}()
				p := newTestProgram()
				p.Dial = cli.DialTCP
				address := listener.Addr().String()
				code := p.Run(append(strings.Fields(words), "-b", address))
				if want := address + " accepts connections but does not respond as a Kafka broker: " + name; code != 1 || !strings.Contains(p.Err.String(), want) {
					t.Errorf("exit %d: %s", code, p.Err.String())
				}
			}
			subtests.Go(func() { t.Run(words+": "+name, test) })
		}
	}
}

// TestStartClusterRejects checks that an invalid --brokers setup is rejected before anything is
// created.
func TestStartClusterRejects(t *testing.T) {
	single := t.TempDir()
	if err := os.WriteFile(filepath.Join(single, "meta.properties"), []byte("version=1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	of3 := t.TempDir()
	if code := newTestProgram().Run(strings.Fields("start --brokers 3 --listen localhost:0 --data " + of3)); code != cli.ExitOK {
		t.Fatalf("creating a cluster directory: exit %d", code)
	}
	fresh := filepath.Join(t.TempDir(), "data")
	for _, c := range []struct {
		words string
		code  int
		want  string
	}{
		{"--brokers 0", cli.ExitUsage, "--brokers 0: use 1, or 3 to 9"},
		{"--brokers -3", cli.ExitUsage, "--brokers -3: use 1, or 3 to 9"},
		{"--brokers 2", cli.ExitUsage, "--brokers 2: use 1, or 3 to 9"},
		{"--brokers 10", cli.ExitUsage, "--brokers 10: use 1, or 3 to 9"},
		{"--brokers three", cli.ExitUsage, "three"},
		{"--brokers 3 --listen localhost:0 --listen localhost:0 --data " + fresh, cli.ExitUsage, "needs exactly one listener"},
		{"--brokers 3 --listen :0 --data " + fresh, cli.ExitUsage, "advertised.listeners"},
		{"--brokers 3 --listen localhost:65535 --data " + fresh, cli.ExitFailure, "no range of 3 ports starts at 65535"},
		{"--brokers 3 --listen localhost:0 --data " + single, cli.ExitFailure, "belongs to a single broker"},
		{"--brokers 5 --listen localhost:0 --data " + of3, cli.ExitFailure, "holds a cluster of 3 brokers, not 5: start it with --brokers 3"},
		{"--listen localhost:0 --data " + of3, cli.ExitFailure, "holds a cluster of 3 brokers: start it with --brokers 3"},
	} {
		p := newTestProgram()
		p.Serve = func(start.BrokerSpec, <-chan struct{}) error {
			t.Errorf("%s: it starts", c.words)
			return nil
		}
		if code := p.Run(strings.Fields("start " + c.words)); code != c.code || !strings.Contains(p.Err.String(), c.want) {
			t.Errorf("%s: exit %d, want %d and %q\n%s", c.words, code, c.code, c.want, p.Err.String())
		}
	}
	p := newTestProgram()
	if code := p.Run([]string{"doctor", "--data", of3}); code != cli.ExitFailure || !strings.Contains(p.Err.String(), "as in --data "+filepath.Join(of3, "broker-1")) {
		t.Errorf("the doctor of a cluster's folder: exit %d\n%s", code, p.Err.String())
	}
	if _, err := os.Stat(fresh); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a refused start left something: %v", err)
	}
}
