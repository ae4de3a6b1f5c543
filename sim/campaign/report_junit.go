package campaign

import (
	"fmt"
	"io"
	"strings"

	"barnabas/sim"
	"barnabas/sim/page"
)

// WriteJUnit writes a JUnit XML file with one test for completeness and one for each signature. New
// ones are failures, or errors if they are the harness's. Known ones are skipped tests.
func (r *Report) WriteJUnit(w io.Writer) error { return page.WriteJUnit(w, r.junitSuite()) }

func (r *Report) junitSuite() page.JUnitSuite {
	name := joinFlags([]string{r.Spec.command("campaign"), formatFlag("variant", r.Spec.Variant)})
	suite := page.JUnitSuite{Name: name, Seconds: fmt.Sprintf("%.3f", r.CPU.Seconds())}
	for _, fact := range r.facts() {
		suite.Properties = append(suite.Properties, page.JUnitProperty(fact))
	}
	complete := page.JUnitCase{Class: "campaign", Name: "complete"}
	if len(r.Incomplete) > 0 {
		complete.Error = &page.JUnitMessage{Message: r.Incomplete[0], Text: strings.Join(r.Incomplete, "\n")}
	}
	suite.Add(complete)
	for i := range r.Findings {
		f := &r.Findings[i]
		message := &page.JUnitMessage{
			Message: fmt.Sprintf("%s finding in %s: %s", f.Status(), r.describeCount(f.Count), f.Title()), Text: f.Detail,
		}
		for _, fact := range r.findingFacts(f) {
			message.Text += "\n" + fact.Name + ": " + fact.Value
		}
		test := page.JUnitCase{Class: "campaign." + string(f.Class), Name: f.Signature}
		switch {
		case f.Known:
			test.Skipped = message
		case f.Class == sim.Harness:
			test.Error = message
		default:
			test.Failure = message
		}
		suite.Add(test)
	}
	return suite
}
