//go:build e2e

package e2e

import (
	"os"
	"strings"
	"testing"
)

// editConfig replaces the first occurrence of old in a node's config file.
func (c *cluster) editConfig(id int32, old, replacement string) {
	c.t.Helper()
	text := readFile(c.configFile(id))
	if !strings.Contains(text, old) {
		c.t.Fatalf("the config of node %d lacks %q:\n%s", id, old, text)
	}
	must(c.t, os.WriteFile(c.configFile(id), []byte(strings.Replace(text, old, replacement, 1)), 0o600))
}

func (c *cluster) awaitHealthy() {
	c.t.Helper()
	waitFor(c.t, c, "a healthy cluster", func() bool {
		_, _, code := runCLI(c.t, "cluster", "status", "-b", c.seeds[0])
		return code == exitOK
	})
}

// A rolling restart continues when the status exits with 0, so it must not while a controller is down.
func TestStatusSeesAControllerThatHasJustStopped(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.editConfig(3, "process.roles=broker,controller", "process.roles=controller")
	c.editConfig(3, "PLAINTEXT://"+c.seeds[2]+",", "")
	c.start(1, 2, 3).stop(3)
	c.start(3) // as a follower
	c.awaitHealthy()
	c.stop(3)
	checkClusterStatus(t, c.node(1), exitViolation, `"state":"silent"}`)
}

func TestVoterAddNeedsTheControllerListener(t *testing.T) {
	t.Parallel()
	c := newCluster(t).start(1, 2, 3)
	c.awaitHealthy()
	requireCLI(t, exitOK, "", "cluster", "voter", "remove", "3", "-b", c.seeds[0])
	requireCLI(t, exitFailed, "that listener serves clients",
		"cluster", "voter", "add", "3", "--listener", c.seeds[2], "-b", c.seeds[0])

	// The cluster still lists the killed process, which refuses connections.
	c.kill(3)
	add := startCLI(t, "cluster", "voter", "add", "3", "-b", c.seeds[0])
	waitFor(t, add, "the command's first message", func() bool { return add.stderr() != "" })
	c.start(3)
	if _, stderr, code := add.result(t); code != exitOK {
		t.Errorf("voter add: exit code %d\n%s", code, stderr)
	}
}
