package main

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"testing"

	"barnabas/cmd/internal/condition"
	"barnabas/cmd/internal/monitor"
	"barnabas/core/event"
)

//go:embed package/alerts.yml
var sampleRules string

// alertsUsing returns the sample alerts that use a series, directly or through a recording rule.
func alertsUsing(series string) (alerts []string) {
	uses := regexp.MustCompile(`(?s)expr:.*\b` + series + `(_bucket|_sum|_count)?\b`)
	for _, rule := range strings.Split(sampleRules, "\n      - ")[1:] {
		switch words := strings.Fields(rule); {
		case !uses.MatchString(rule):
		case words[0] == "record:":
			alerts = append(alerts, alertsUsing(words[1])...)
		default:
			alerts = append(alerts, words[1])
		}
	}
	slices.Sort(alerts)
	return slices.Compact(alerts)
}

func alertCell(f monitor.Family) string {
	if f.NoAlertReason != "" {
		return "none: " + f.NoAlertReason
	}
	if strings.HasSuffix(f.Name, "_info") {
		return "all that combine the nodes of a cluster"
	}
	return strings.Join(alertsUsing(f.Name), ", ")
}

func TestDocsNameTheAlertOfEachMetric(t *testing.T) {
	for _, f := range monitor.Families() {
		if alerts := alertsUsing(f.Name); (len(alerts) > 0) == (f.NoAlertReason != "") {
			t.Errorf("%s: got alerts %v and reason %q; want either a rule in package/alerts.yml or an entry in "+
				"internal/monitor/without_alert.go", f.Name, alerts, f.NoAlertReason)
		}
	}
	docs, alerts := readDocs(t), alertsUsing(`\w+`)
	for _, page := range []string{"METRICS", "CLAIMS", "OPERATING", "SIZING", "TROUBLESHOOTING", "SECURITY"} {
		for _, name := range regexp.MustCompile(`Barnabas[A-Z]\w+`).FindAllString(docs["docs/"+page+".md"], -1) {
			if !slices.Contains(alerts, name) {
				t.Errorf("%s names the alert %s, which does not exist", page, name)
			}
		}
	}
	for _, name := range regexp.MustCompile(`barnabas_\w+`).FindAllString(metricsGuide, -1) {
		if !slices.ContainsFunc(monitor.Families(), func(f monitor.Family) bool { return f.Name == name }) {
			t.Errorf("METRICS names %s, which does not exist", name)
		}
	}
}

func TestEachConditionHasAMetricAndAnAlert(t *testing.T) {
	for _, c := range condition.All() {
		isServed := c.Metric == "up" || slices.ContainsFunc(monitor.Families(), func(f monitor.Family) bool { return f.Name == c.Metric })
		if alerts := alertsUsing(c.Metric); !isServed || !slices.Contains(alerts, c.Alert) {
			t.Errorf("condition %s: metric %q is served: %t, and has the alerts %v; want %q", c.Name, c.Metric, isServed, alerts, c.Alert)
		}
	}
	reported := regexp.MustCompile(`add\("(.*?)"`).FindAllStringSubmatch(readAll(t, "core/metrics_conditions.go"), -1)
	if len(reported) == 0 {
		t.Error("found no condition that brokers report")
	}
	for _, m := range reported {
		if !slices.ContainsFunc(condition.All(), func(c *condition.Condition) bool { return c.Name == m[1] }) {
			t.Errorf("brokers report the condition %s, which package condition does not list", m[1])
		}
	}
}

func TestAlertsKeepClustersApart(t *testing.T) {
	for _, m := range regexp.MustCompile(`\b(by|on) \((.+?)\)`).FindAllStringSubmatch(strings.ReplaceAll(sampleRules, "on ()", ""), -1) {
		if !strings.HasPrefix(m[2], "job, namespace, cluster_id") && !strings.HasPrefix(m[2], "job, namespace, instance") {
			t.Errorf("%s: want job, namespace, and cluster_id or instance, or the rule would mix clusters", m[0])
		}
	}
}

func TestEachAlertHasAScenario(t *testing.T) {
	scenarios := readAll(t, "cmd/barnabas/compat/monitoring/scenarios.py")
	for _, alert := range alertsUsing(`\w+`) {
		if !regexp.MustCompile(`@fires\(.*\b` + strings.TrimPrefix(alert, "Barnabas") + `\b`).MatchString(scenarios) {
			t.Errorf("no scenario of compat/monitoring fires %s", alert)
		}
	}
}

func TestAlertsNameEvents(t *testing.T) {
	levels := map[string]event.Level{"barnabas_last_error_timestamp_seconds": event.Error, "barnabas_log_warnings_total": event.Warn}
	for _, m := range regexp.MustCompile(`(\w+)\{event=~?"(.*?)"`).FindAllStringSubmatch(sampleRules, -1) {
		pattern := regexp.MustCompile("^(" + m[2] + ")$")
		matched := slices.DeleteFunc(event.All(), func(e *event.Event) bool {
			return e.Level != levels[m[1]] || !pattern.MatchString(e.Name)
		})
		if want := 1 + strings.Count(m[2], "|"); len(matched) != want {
			t.Errorf("events of %s that match %s: got %d, want %d", m[1], m[2], len(matched), want)
		}
	}
}

// metricsGuide is the part of docs/METRICS.md that precedes the table of all metrics.
//
//go:embed testdata/fragments/metrics.md
var metricsGuide string
