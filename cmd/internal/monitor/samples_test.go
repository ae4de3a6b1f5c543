package monitor

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestSamplesUseMetricsThatExist checks that the sample alerts and dashboard use only existing
// metrics.
func TestSamplesUseMetricsThatExist(t *testing.T) {
	series := map[string]bool{}
	for _, r := range Families() {
		series[r.Name] = true
		if r.Type == histogram {
			series[r.Name+"_bucket"], series[r.Name+"_sum"], series[r.Name+"_count"] = true, true, true
		}
	}
	for _, file := range []string{"alerts.yml", "dashboard.json"} {
		text, err := os.ReadFile("../../barnabas/package/" + file)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(file, ".json") && !json.Valid(text) {
			t.Errorf("%s is no JSON", file)
		}
		for _, watched := range []string{metricGroupTopicLag.Name, metricUnderReplicated.Name, metricUnderMinISR.Name, metricOfflineRanges.Name, metricDiskFree.Name} {
			if !strings.Contains(string(text), watched) {
				t.Errorf("%s does not watch %s", file, watched)
			}
		}
		names := regexp.MustCompile(prefix+`\w+`).FindAllString(string(text), -1)
		if len(names) < 8 {
			t.Errorf("%s names %d metrics only", file, len(names))
		}
		for _, name := range names {
			if !series[name] {
				t.Errorf("%s names %s, which does not exist", file, name)
			}
		}
	}
}
