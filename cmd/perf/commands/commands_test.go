//go:build linux

package main

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestEveryCommandHasARowOrAReason(t *testing.T) {
	// The page is generated from the help, and a test keeps it fresh.
	page, err := os.ReadFile("../../../docs/COMMANDS.md")
	if err != nil {
		t.Fatal(err)
	}
	var commands []string
	for _, heading := range regexp.MustCompile(`(?m)^#{2,} (.*)`).FindAllStringSubmatch(string(page), -1) {
		if name := heading[1]; !strings.Contains(string(page), "# "+name+" ") { // it has no subcommands
			commands = append(commands, name)
		}
	}
	var lines string
	for _, s := range suites {
		for _, r := range s.rows {
			if r.name != "" {
				lines += r.line + " \n"
			}
		}
	}
	for _, command := range commands {
		switch hasRow, hasReason := strings.Contains(lines, "barnabas "+command+" "), untimed[command] != ""; {
		case !hasRow && !hasReason:
			t.Errorf("barnabas %s needs a row in suites, or a reason in untimed", command)
		case hasRow && hasReason:
			t.Errorf("barnabas %s has a row, so remove it from untimed", command)
		}
	}
	for command := range untimed {
		if !slices.Contains(commands, command) {
			t.Errorf("untimed has %q, which is not a command", command)
		}
	}
}

func TestReportFailsOnFasterGrowth(t *testing.T) {
	small := cost{wall: 1, cpu: 0.1, memory: 3e7, ioBytes: 1e6, brokerMemory: 3e7, requests: 100, brokerBytes: 1e6}
	linear := cost{wall: 100, cpu: 1, memory: 3e8, ioBytes: 1e7, brokerCPU: 0.45, brokerMemory: 3e8, requests: 1000, brokerBytes: 1e7}
	s := suite{name: "suite", rows: []row{{name: "row"}}}
	if err := report(io.Discard, s, 1, []result{{cost: small}}, []result{{cost: linear}}); err != nil {
		t.Errorf("linear growth: %v", err)
	}
	for name, field := range map[string]func(*cost) *float64{
		"requests":      func(c *cost) *float64 { return &c.requests },
		"broker bytes":  func(c *cost) *float64 { return &c.brokerBytes },
		"I/O bytes":     func(c *cost) *float64 { return &c.ioBytes },
		"memory":        func(c *cost) *float64 { return &c.memory },
		"broker memory": func(c *cost) *float64 { return &c.brokerMemory },
		"CPU":           func(c *cost) *float64 { return &c.cpu },
		"broker CPU":    func(c *cost) *float64 { return &c.brokerCPU },
	} {
		large := linear
		*field(&large) *= 5
		err := report(io.Discard, s, 1, []result{{cost: small}}, []result{{cost: large}})
		if err == nil || !strings.HasPrefix(err.Error(), "suite/row: "+name+" grew") {
			t.Errorf("%s: got %v, want a failure that names it", name, err)
		}
	}
}

func TestSelectRowsKeepsWhatTheyDependOn(t *testing.T) {
	all := []suite{
		{name: "a", rows: []row{{line: "0"}, {name: "x", line: "1", isNeeded: true}, {name: "y", line: "2"}, {name: "z", line: "3"}, {line: "4"}}},
		{name: "b", rows: []row{{line: "5"}, {name: "z", line: "6"}}},
	}
	var got []string
	for _, s := range selectRows(all, regexp.MustCompile("a/z")) {
		for _, r := range s.rows {
			got = append(got, r.name+r.line)
		}
	}
	if want := []string{"0", "1", "z3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
