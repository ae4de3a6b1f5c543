package clustertest

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"

	"barnabas/core/replica"
	"barnabas/sim/internal/report/traffic"
	"barnabas/sim/page"
)

// startRecorder starts recording requests and the brokers' writes. That slows a run down, so in
// virtual time it is done only in reruns.
func (c *Cluster) startRecorder() {
	c.recorder = traffic.NewTimeline(c.world.Kernel)
	c.recorder.ResolveTopics(c.topicName)
	c.nameHost(c.testHost, testLane)
	for _, b := range c.brokers {
		c.recorder.AddBroker(int32(b.id), b.host, func() *replica.Manager {
			if b.process == nil {
				return nil
			}
			return b.process.Replicas()
		})
	}
}

// buildPage returns the events of a run that has ended. writePage adds the test's message.
func (c *Cluster) buildPage() *page.Page {
	p := &page.Page{Cause: c.cause, Facts: []page.Fact{{Name: "Brokers", Value: fmt.Sprint(len(c.brokers))}}}
	for _, pair := range c.configs {
		p.Configs = append(p.Configs, page.Fact{Name: pair.Name, Value: pair.Value})
	}
	if recorded := c.recorder.Page(nil); recorded != nil {
		p.LeftOut = recorded.LeftOut
		for _, e := range recorded.Events {
			if e.Proof = false; e.Mark != page.Broken && concernsClients(&e) {
				p.Events = append(p.Events, e)
			}
		}
	}
	for _, e := range c.timeline.finish() {
		if e.Who != "" && !isBrokerLane(e.Who) && !slices.Contains(p.Lanes, e.Who) {
			p.Lanes = append(p.Lanes, e.Who)
		}
		p.Events = append(p.Events, e)
	}
	slices.Sort(p.Lanes)
	return p
}

// concernsClients reports whether a recorded event can explain what a client saw. Requests between
// brokers and successful disk operations would crowd such events out.
func concernsClients(e *page.Event) bool {
	isInterBroker := e.Subject != nil && isBrokerLane(e.Who)
	isDiskWork := e.Mark == page.Unsynced || strings.HasPrefix(e.Whom, "disk ") || strings.HasPrefix(e.Who, "disk ") && e.Mark != page.Lost
	return !isInterBroker && !isDiskWork && e.Who != checkLane
}

func isBrokerLane(lane string) bool { return strings.HasPrefix(lane, "broker ") }

// alwaysShown are the events that a page never collapses or omits.
var alwaysShown = []page.Mark{page.Fault, page.Healed, page.Lifecycle, page.Failed, page.Rebalanced, page.Committed, page.Aborted}

// maxLogBytes limits the test's log on a page.
const maxLogBytes = 100 << 10

// writePage completes a page and writes it to a new file. It returns the path, or why there is
// none. f is nil if the test's message is unknown, and source is "" unless the run was shrunk.
func (r *failureReport) writePage(p *page.Page, f *failure, source string) string {
	p.Heading, p.Command = "Test failed: "+r.t.Name(), r.command
	p.Happened = "The failure did not recur in a rerun; see the test's log for its message."
	if f != nil {
		p.Happened = f.message
	}
	if f != nil && f.location != "" {
		p.Facts = append(p.Facts, page.Fact{Name: "Failed at", Value: f.location})
		p.Listings = []page.Fact{{Name: "The test's log", Value: strings.ToValidUTF8(f.log[:min(len(f.log), maxLogBytes)], "")}}
	}
	name := r.t.Name()
	if source != "" {
		p.Heading, p.Command, name = p.Heading+", with only the faults that matter", source, name+"-shrunk"
	}
	markEvidence(p)

	dir := "" // the temporary directory
	if keep := flag.Lookup("test.artifacts"); keep != nil && keep.Value.String() == "true" {
		dir = r.t.ArtifactDir()
	}
	file, err := os.CreateTemp(dir, fmt.Sprintf("barnabas-%.150s-*.html", unsafeInFileName.ReplaceAllString(name, "-")))
	if err == nil {
		err = errors.Join(p.Write(file), file.Close())
	}
	if err != nil {
		return fmt.Sprintf("cannot be written: %v", err)
	}
	return file.Name()
}

// markEvidence selects the events that a page shows, by the message in Happened.
func markEvidence(p *page.Page) {
	if at := slices.IndexFunc(p.Events, func(e page.Event) bool { return e.Mark == page.Broken }); at >= 0 {
		p.Events[at].Text = p.Happened
	}
	p.MarkMentionedEvidence()
	markMentionedLogLines(p)
	for at := range p.Events {
		if e := &p.Events[at]; slices.Contains(alwaysShown, e.Mark) {
			e.Proof = true
		}
	}
}

var (
	unsafeInFileName = regexp.MustCompile(`[^\w.-]+`)
	quotedPattern    = regexp.MustCompile(`"([^"]+)"`)
)

// maxMentionedLogLines limits the log lines that are evidence.
const maxMentionedLogLines = 20

// markMentionedLogLines shows the log lines that mention the first quoted text of the failure's
// message, such as a record's key.
func markMentionedLogLines(p *page.Page) {
	quoted := quotedPattern.FindStringSubmatch(p.Happened)
	for at, left := 0, maxMentionedLogLines; quoted != nil && at < len(p.Events) && left > 0; at++ {
		if e := &p.Events[at]; e.Mark == page.Logged && page.Mentions(e.Text, quoted[1]) {
			e.Proof, left = true, left-1
		}
	}
}
