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

// pageFile is the page about a test that failed, in the folder for temporary files. The next one replaces it.
const pageFile = "barnabas-failure.html"

// asksForSeed says whether go test was told to run a certain seed, as again does. Then what happens is written down: that takes time, which
// tests of many seeds do not spend.
func asksForSeed() bool {
	run := flag.Lookup("test.run")
	return run != nil && strings.Contains(run.Value.String(), "seed=")
}

// tellStory has what happens written down.
func (c *Cluster) tellStory() {
	c.story = story.New(c.world.Kernel)
	c.story.Name(c.driver.own, "the test")
	for _, b := range c.brokers {
		c.story.Broker(int32(b.id), b.host, func() *replica.Manager {
			if b.process == nil {
				return nil
			}
			return b.process.Replicas()
		})
	}
}

// tell adds a line of the log to the story.
func (c *Cluster) tell(who, what string) {
	mark := page.Other
	if strings.Contains(what, "meet") || strings.Contains(what, "cut off") {
		mark = page.Fault
	}
	c.story.Note(who, mark, what)
}

// show writes a page about the test, if that has failed and what happened was written down.
func (c *Cluster) show() {
	if c.story == nil || !c.t.Failed() {
		return
	}
	var p *page.Page
	c.driver.do(func() {
		c.story.Broke(c.t.Name(), "It failed, and its log says why.")
		p = c.story.Page(nil)
	})
	if p == nil {
		return
	}
	p.Promised, p.Command = fmt.Sprintf("%s passes, whatever goes wrong.", c.t.Name()), again(c.t.Name())
	path := filepath.Join(os.TempDir(), pageFile)
	file, err := os.Create(path)
	if err == nil {
		err = p.Write(file)
		_ = file.Close()
	}
	if err != nil {
		c.log("the page about this could not be written: %v", err)
		return
	}
	_, _ = fmt.Fprintf(c.t.Output(), "This page shows what happened to the brokers: %s\n", path)
}
