package campaign

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"barnabas/sim"
)

type junitSuite struct {
	XMLName    xml.Name        `xml:"testsuite"`
	Name       string          `xml:"name,attr"`
	Tests      int             `xml:"tests,attr"`
	Failures   int             `xml:"failures,attr"`
	Errors     int             `xml:"errors,attr"`
	Skipped    int             `xml:"skipped,attr"`
	Seconds    string          `xml:"time,attr"`
	Properties []junitProperty `xml:"properties>property"`
	Cases      []junitCase     `xml:"testcase"`
}

type junitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Failure *junitMessage `xml:"failure"`
	Error   *junitMessage `xml:"error"`
	Skipped *junitMessage `xml:"skipped"`
}

type junitMessage struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// WriteJUnit writes a JUnit XML file with one test for completeness and one for each signature. New
// ones are failures, or errors if they are the harness's. Known ones are skipped tests.
func (r *Report) WriteJUnit(w io.Writer) error { return writeJUnit(w, r.junitSuite()) }

func (r *Report) junitSuite() junitSuite {
	name := joinFlags([]string{r.Spec.command("campaign"), formatFlag("variant", r.Spec.Variant)})
	suite := junitSuite{Name: name, Tests: 1 + len(r.Findings), Seconds: fmt.Sprintf("%.3f", r.CPU.Seconds())}
	for _, fact := range r.facts() {
		suite.Properties = append(suite.Properties, junitProperty(fact))
	}
	suite.Cases = []junitCase{{Class: "campaign", Name: "complete"}}
	if len(r.Incomplete) > 0 {
		suite.Errors++
		suite.Cases[0].Error = &junitMessage{r.Incomplete[0], strings.Join(r.Incomplete, "\n")}
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		message := &junitMessage{fmt.Sprintf("%s finding in %d of %d seeds: %s", f.Status(), f.Count, r.Seeds, f.Title()), f.Detail}
		for _, fact := range r.findingFacts(f) {
			message.Text += "\n" + fact.Name + ": " + fact.Value
		}
		test := junitCase{Class: "campaign." + string(f.Class), Name: f.Signature}
		switch {
		case f.Known:
			test.Skipped, suite.Skipped = message, suite.Skipped+1
		case f.Class == sim.Harness:
			test.Error, suite.Errors = message, suite.Errors+1
		default:
			test.Failure, suite.Failures = message, suite.Failures+1
		}
		suite.Cases = append(suite.Cases, test)
	}
	return suite
}

func writeJUnit(w io.Writer, suites ...junitSuite) error {
	encoded, err := xml.MarshalIndent(suites, "  ", "  ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s<testsuites>\n%s\n</testsuites>\n", xml.Header, encoded)
	}
	return err
}
