// Package junit writes verdicts as JUnit XML.
package junit

import (
	"encoding/xml"
	"fmt"
	"os"
)

// Suite is the runs of one command.
type Suite struct {
	Name     string `xml:"name,attr"`
	Tests    int    `xml:"tests,attr"`
	Failures int    `xml:"failures,attr"`
	Errors   int    `xml:"errors,attr"`
	Cases    []Case `xml:"testcase"`
}

// Case is one run. A violation is its Failure, and an inconclusive run its Error.
type Case struct {
	Class   string   `xml:"classname,attr"`
	Name    string   `xml:"name,attr"`
	Seconds string   `xml:"time,attr"`
	Failure *Message `xml:"failure"`
	Error   *Message `xml:"error"`
}

// Message is a summary with its details.
type Message struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// WriteFile writes a report with only this suite.
func (s Suite) WriteFile(path string) error {
	encoded, err := xml.MarshalIndent(struct {
		XMLName xml.Name `xml:"testsuites"`
		Suite   Suite    `xml:"testsuite"`
	}{Suite: s}, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, fmt.Appendf(nil, "%s%s\n", xml.Header, encoded), 0o666)
}
