package clustertest

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"barnabas/core/replica"
	"barnabas/sim/page"
	"barnabas/sim/story"
)

// pageFile is the name of the failure page in the temporary directory. Each failure overwrites it.
const pageFile = "barnabas-failure.html"

// isSingleSeedRun reports whether go test was told to run a specific seed, as rerunCommand does.
// Events are recorded only then, because recording would slow down runs of many seeds.
func isSingleSeedRun() bool {
	run := flag.Lookup("test.run")
	return run != nil && strings.Contains(run.Value.String(), "seed=")
}

// startRecorder starts recording events for the failure page.
func (c *Cluster) startRecorder() {
	c.recorder = story.New(c.world.Kernel)
	c.recorder.NameNode(c.driver.clientNode, "the test")
	for _, b := range c.brokers {
		c.recorder.AddBroker(int32(b.id), b.host, func() *replica.Manager {
			if b.process == nil {
				return nil
			}
			return b.process.Replicas()
		})
	}
}

// recordEvent adds a line of the test log to the failure page.
func (c *Cluster) recordEvent(who, what string) {
	mark := page.Other
	if strings.HasPrefix(what, faultPrefix) {
		mark = page.Fault
	}
	c.recorder.Record(who, mark, what)
}

// writeFailurePage writes the failure page if the test failed and events were recorded.
func (c *Cluster) writeFailurePage() {
	if c.recorder == nil || !c.t.Failed() {
		return
	}
	var p *page.Page
	c.driver.do(func() {
		c.recorder.RecordViolation(c.t.Name(), "The test failed; see its log.")
		p = c.recorder.Page(nil)
	})
	if p == nil {
		return
	}
	p.Promised, p.Command = fmt.Sprintf("%s passes despite injected faults.", c.t.Name()), rerunCommand(c.t.Name())
	path := filepath.Join(os.TempDir(), pageFile)
	file, err := os.Create(path)
	if err == nil {
		err = p.Write(file)
		_ = file.Close()
	}
	if err != nil {
		c.logf("cannot write the failure page: %v", err)
		return
	}
	_, _ = fmt.Fprintf(c.t.Output(), "Timeline of the brokers: %s\n", path)
}
