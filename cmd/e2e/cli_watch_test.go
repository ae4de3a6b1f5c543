//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
)

func startWatch(t *testing.T, command, address string) *process {
	return startCLI(t, strings.Fields(command+" --watch --interval 100ms --output json -b "+address)...)
}

// waitForRefresh waits until the latest complete refresh contains all of the texts.
func waitForRefresh(t *testing.T, p *process, texts ...string) {
	t.Helper()
	waitFor(t, p, fmt.Sprintf("a refresh with %q", texts), func() bool {
		lines := strings.Split("\n"+p.stdout(), "\n")
		for _, text := range texts {
			if !strings.Contains(lines[len(lines)-2], text) {
				return false
			}
		}
		return true
	})
}

func TestWatchSurvivesARestart(t *testing.T) {
	t.Parallel()
	b := startShareBroker(t, 10, 0)
	commitOffset(t, connectTo(t, b), "billing", 3)
	status, group := startWatch(t, "cluster status", b.Address()), startWatch(t, "group describe billing", b.Address())
	waitForRefresh(t, status, `"healthy":true`)
	waitForRefresh(t, group, `"lag":7`)
	b.Kill()
	waitForRefresh(t, status, "a broker is unavailable")
	waitForRefresh(t, group, "a broker is unavailable")
	b.Restart()
	waitForRefresh(t, status, `"healthy":true`)
	waitForRefresh(t, group, `"lag":7`)
	for _, p := range []*process{status, group} {
		p.signal(t, os.Interrupt)
		if code := p.waitExit(t); code != exitOK {
			t.Errorf("%v: exit %d, %s", p.Cmd.Args, code, p.stderr())
		}
		for line := range strings.Lines(p.stdout()) {
			if !json.Valid([]byte(line)) || !strings.Contains(line, `"time":`) {
				t.Errorf("%v: %q is not one refresh", p.Cmd.Args, line)
			}
		}
	}
}

// The broker that stops is both the bootstrap server and the group's coordinator.
func TestWatchFollowsAFailover(t *testing.T) {
	t.Parallel()
	c := newCluster(t, shortSessions).start(1, 2, 3)
	c.createTopic("jobs", 1, 3)
	commitOffset(t, c.client(), "billing", 0)
	coordinator := c.admin.FindGroupCoordinators(testContext(t), "billing")["billing"]
	if coordinator.Err != nil {
		t.Fatal(coordinator.Err)
	}
	victim := c.node(coordinator.NodeID)
	status, group := startWatch(t, "cluster status", victim.address()), startWatch(t, "group describe billing", victim.address())
	waitForRefresh(t, status, `"healthy":true`)
	waitForRefresh(t, group, `"lag":0`)
	victim.stop(t)
	waitForRefresh(t, status, `"healthy":false`, `"error":"gone"`, `"state":"leads"`)
	waitFor(t, group, "a new coordinator", func() bool {
		for id := range int32(3) {
			if id+1 != coordinator.NodeID && strings.Contains(group.stdout(), fmt.Sprintf(`"coordinator":%d,`, id+1)) {
				return true
			}
		}
		return false
	})
}
