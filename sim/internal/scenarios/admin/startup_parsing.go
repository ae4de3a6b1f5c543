package admin

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/config"
	"barnabas/sim/scenario"
)

// These are round-trip checks: each generates random values, formats them in one of the ways that
// the format allows, and has the broker's parser read them back.

func randomText(r *scenario.Run, letters string, lower, upper int) string {
	text := make([]rune, r.Between(lower, upper))
	for i := range text {
		text[i] = scenario.Pick(r, []rune(letters)...)
	}
	return string(text)
}

// checkProperties round-trips a Java properties file.
func checkProperties(r *scenario.Run) {
	const letters = "abtu.09 =:#!\\\t\n\r\fä€"
	var want []config.Pair
	var lines []string
	for range r.Between(1, 5) {
		if r.OneIn(3) {
			lines = append(lines, scenario.Pick(r, " ", "# a=b", " \t! a=b", `# goes not on \`))
		}
		p := config.Pair{Name: randomText(r, letters, 1, 5), Value: randomText(r, letters, 0, 6)}
		p.Origin = config.Origin{Source: config.FromFile, Name: "file", Line: len(lines) + 1}
		line := scenario.Pick(r, "", " ", "\t\f") + escape(r, p.Name, " =:#!") + scenario.Pick(r, "=", ":", " ", " = ", "\t:\f")
		special := " =:"
		for i, c := range p.Value {
			if i > 0 && r.OneIn(6) {
				lines, line = append(lines, line+`\`), scenario.Pick(r, "", "  \t")
			}
			line += escape(r, string(c), special)
			special = " " // separators are special only before the value
		}
		lines, want = append(lines, line), append(want, p)
	}
	end := scenario.Pick(r, "\n", "\r\n", "\r")
	text := strings.Join(lines, end) + scenario.Pick(r, "", end+"# ISO 8859-1: \xE4") + scenario.Pick(r, "", end)
	r.Step("parse the properties %q", text)
	got, err := config.Properties("file", text)
	scenario.Same(r, "error", err, nil)
	scenario.Same(r, "pairs", got, want)
	if _, err := config.Properties("file", scenario.Pick(r, `a=\u12`, `a=\u123`, `a=\u12g4`, "=b")); err == nil {
		r.Wrong("a malformed line in a properties file was accepted")
	}
}

// escape escapes text for a properties file. The characters in special require a backslash.
func escape(r *scenario.Run, text, special string) (written string) {
	for _, c := range text {
		switch at := strings.IndexRune("\t\n\r\f", c); {
		case r.OneIn(8):
			written += fmt.Sprintf(scenario.Pick(r, `\u%04x`, `\u%04X`), c)
		case at >= 0:
			written += `\` + "tnrf"[at:at+1]
		case c == '\\' || strings.ContainsRune(special, c):
			written += `\` + string(c)
		default:
			written += string(c)
		}
	}
	return written
}

// checkEnvironment mixes configs with unrelated environment variables, such as those that
// Kubernetes sets for a service.
func checkEnvironment(r *scenario.Run) {
	variables := scenario.Some(r, []string{
		"PATH=/bin", "KAFKA_NODE_ID=2", "MY_BARNABAS_NODE_ID=3", "BARNABAS_BOOTSTRAP_SERVER=a:1", "BARNABAS_COMMAND_CONFIG=a",
		"BARNABAS_SERVICE_HOST=a", "BARNABAS_0_SERVICE_PORT=1", "BARNABAS_SERVICE_PORT_KAFKA=1", "BARNABAS_PORT=tcp://a:1", "BARNABAS_PORT_9092_TCP_ADDR=a",
	})
	want := map[string]string{}
	for _, name := range chooseFew(r, []string{"node.id", "log.segment.bytes", "listeners", "advertised.port", "service.host.name"}, 3) {
		want[name] = randomText(r, "aB=_ ", 0, 5)
		variables = append(variables, "BARNABAS_"+strings.ToUpper(strings.ReplaceAll(name, ".", "_"))+"="+want[name])
	}
	r.Step("parse the environment %q", variables)
	got := map[string]string{}
	for _, p := range config.Environment(scenario.Shuffled(r, variables)) {
		got[p.Name] = p.Value
		scenario.Same(r, "source of "+p.Name, p.Origin.Source, config.FromEnvironment)
	}
	scenario.Same(r, "configs", got, want)
	scenario.Same(r, "whether KAFKA_ variables cause a warning", config.WarnKafkaVariables(variables) != "", slices.Contains(variables, "KAFKA_NODE_ID=2"))
}

// checkDecimals compares the parsing of fractions, amounts and ISO 8601 durations with exact
// arithmetic.
func checkDecimals(r *scenario.Run) {
	const digits, rate = "0123456789", "log.cleaner.io.max.bytes.per.second"
	ratio, amount := "0."+randomText(r, digits, 1, 8), randomText(r, digits, 1, 4)+scenario.Pick(r, "", "."+randomText(r, digits, 1, 4))
	amount += scenario.Pick(r, "", fmt.Sprintf("%c%d", scenario.Pick(r, 'e', 'E'), r.Between(-3, 19)))
	s := parse(r, scaled(amount, 1) >= 1, rate, amount, "log.cleaner.min.cleanable.ratio", ratio)
	if s == nil {
		return
	}
	none := func(string) (string, bool) { return "", false }
	scenario.Same(r, "amount", s.Amount(rate), scaled(amount, 1))
	scenario.Same(r, "ratio in millionths", s.OfTopic(none).Millionths("min.cleanable.dirty.ratio"), scaled(ratio, 1_000_000))

	period, want := randomPeriod(r)
	r.Step("parse the duration %s", period)
	scenario.Same(r, "error", s.ValidateGroupConfig("share.auto.offset.reset", "by_duration:"+period), nil)
	group := s.OfGroup(func(string) (string, bool) { return "by_duration:" + period, true })
	scenario.Same(r, "share group offset reset", group.OffsetReset(), config.OffsetReset{ByDuration: want})
	if bad := scenario.Pick(r, "P", "PT", "P1DT", "P1H", "PT1D", "PT1.5M", "PT1S1M", "PT-1S", "P40000D"); s.ValidateGroupConfig("share.auto.offset.reset", "by_duration:"+bad) == nil {
		r.Wrong("the invalid duration %s was accepted", bad)
	}
}

func randomPeriod(r *scenario.Run) (text string, span time.Duration) {
	part := func(unit string, worth time.Duration) string {
		n := r.Below(100)
		if r.OneIn(2) {
			return ""
		}
		span += time.Duration(n) * worth
		return fmt.Sprint(n, unit)
	}
	seconds := scenario.Pick(r, "0", "7", "0.5", "1.25", "59.001")
	text = "P" + part("D", 24*time.Hour) + "T" + part("H", time.Hour) + part("M", time.Minute) + seconds + "S"
	return text, span + time.Duration(scaled(seconds, 1000))*time.Millisecond
}

// checkThrottledReplicas checks each replica against a list of PARTITION:BROKER pairs.
func checkThrottledReplicas(r *scenario.Run) {
	all := []string{"0:1", "1:0", "1:1", "1:11", "11:1"}
	listed := scenario.Pick(r, scenario.Some(r, all), scenario.Some(r, all), []string{"*"})
	r.Step("throttle the replicas %v", listed)
	topic := config.Defaults().OfTopic(func(string) (string, bool) { return strings.Join(listed, ", "), true })
	isSlowed := topic.Replicas("leader.replication.throttled.replicas")
	for _, replica := range all {
		partition, broker, _ := strings.Cut(replica, ":")
		scenario.Same(r, "whether "+replica+" is throttled",
			isSlowed(int32(toNumber(partition)), int32(toNumber(broker))), listed[0] == "*" || slices.Contains(listed, replica))
	}
}
