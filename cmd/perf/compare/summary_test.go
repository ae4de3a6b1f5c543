//go:build linux

package main

import (
	"strings"
	"testing"
)

func TestReadmeSummarizesThePublishedResults(t *testing.T) {
	const root = "../../../"
	results, err := readResults([]string{root + "docs/performance.jsonl"})
	if err != nil {
		t.Fatal(err)
	}
	want := formatSummary(results)
	if strings.Contains(want, "–") {
		t.Errorf("a result is missing; measure its load again with just compare-publish:\n%s", want)
	}
	if !strings.Contains(readText(root+"README.md"), want) {
		t.Errorf("README.md lacks the text that --summary writes:\n%s", want)
	}
}
