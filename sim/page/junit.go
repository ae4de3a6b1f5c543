package page

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"os"
)

// JUnitSuite is the runs of one command, for CI services that read JUnit XML.
type JUnitSuite struct {
	XMLName    xml.Name        `xml:"testsuite"`
	Name       string          `xml:"name,attr"`
	Tests      int             `xml:"tests,attr"`
	Failures   int             `xml:"failures,attr"`
	Errors     int             `xml:"errors,attr"`
	Skipped    int             `xml:"skipped,attr"`
	Seconds    string          `xml:"time,attr,omitempty"`
	Properties []JUnitProperty `xml:"properties>property"`
	Cases      []JUnitCase     `xml:"testcase"`
}

// JUnitProperty is a fact about a whole suite.
type JUnitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

// JUnitCase is one run or finding. A violation is its Failure, and an inconclusive run its Error.
type JUnitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Seconds string        `xml:"time,attr,omitempty"`
	Failure *JUnitMessage `xml:"failure"`
	Error   *JUnitMessage `xml:"error"`
	Skipped *JUnitMessage `xml:"skipped"`
}

// JUnitMessage is a summary with its details.
type JUnitMessage struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// Add appends a case, and counts its outcome.
func (s *JUnitSuite) Add(c JUnitCase) {
	s.Cases, s.Tests = append(s.Cases, c), s.Tests+1
	switch {
	case c.Failure != nil:
		s.Failures++
	case c.Error != nil:
		s.Errors++
	case c.Skipped != nil:
		s.Skipped++
	}
}

// WriteFile writes a report with only this suite.
func (s *JUnitSuite) WriteFile(path string) error {
	var report bytes.Buffer
	if err := WriteJUnit(&report, *s); err != nil {
		return err
	}
	return os.WriteFile(path, report.Bytes(), 0o666)
}

// WriteJUnit writes a report with the suites.
func WriteJUnit(w io.Writer, suites ...JUnitSuite) error {
	encoded, err := xml.MarshalIndent(suites, "  ", "  ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s<testsuites>\n%s\n</testsuites>\n", xml.Header, encoded)
	}
	return err
}
