package admin

// These checks cover the two ways in which secrets reach the configs: providers and JAAS files.

import (
	"fmt"

	"barnabas/core/config"
	"barnabas/sim/scenario"
)

// checkPlaceholders builds a value from literal text and placeholders, so it knows the expansion.
func checkPlaceholders(r *scenario.Run) {
	var value, want string
	for range r.Between(1, 4) {
		text, key := randomText(r, "ab:=", 0, 3), randomText(r, "xy", 1, 3)
		forms := [][2]string{
			{"${env:" + key + "}", "<env  " + key + ">"},
			{"${vault:/path:" + key + "}", "<vault /path " + key + ">"},
			{"${undeclared:" + key + "}", "<undeclared  " + key + ">"},
			{"${" + key + "}", "${" + key + "}"},
		}
		form := scenario.Pick(r, forms...)
		value, want = value+text+form[0], want+text+form[1]
	}
	r.Step("expand %q", value)
	got, err := config.Expand(value, []string{"vault"}, func(p config.Placeholder) (string, error) {
		return fmt.Sprintf("<%s %s %s>", p.Provider, p.Path, p.Key), nil
	})
	scenario.Same(r, "error", err, nil)
	scenario.Same(r, "expanded value", got, want)
	parse(r, false, "admin.password", "${env:PASSWORD}") // an unresolved placeholder must not become a password
}

// checkJAASFile checks that a listener's own section takes precedence over KafkaServer.
func checkJAASFile(r *scenario.Run) {
	const section = `%s { // a comment
		org.apache.kafka.common.security.plain.PlainLoginModule required /* another */
		username="%s" password="%s" user_%[2]s="%[3]s";
	};
	`
	general := config.User{Name: "ann", Password: randomText(r, "ab=;{", 1, 6), Mechanism: "PLAIN"}
	own := config.User{Name: "bob", Password: randomText(r, "ab=;}", 1, 6), Mechanism: "PLAIN"}
	text := fmt.Sprintf(section, "KafkaServer", general.Name, general.Password) +
		fmt.Sprintf(section, "outside.KafkaServer", own.Name, own.Password)
	configs := func(text string) []string {
		return []string{
			"listeners", "INSIDE://:1,OUTSIDE://:2", "sasl.enabled.mechanisms", "PLAIN",
			"listener.security.protocol.map", "INSIDE:SASL_PLAINTEXT,OUTSIDE:SASL_PLAINTEXT",
			config.InterBrokerMechanism, "PLAIN", config.JAASFileConfig, "jaas.conf", config.JAASFileContent, text,
		}
	}
	s := parse(r, true, configs(text)...)
	scenario.Same(r, "users of INSIDE", s.Users("INSIDE"), []config.User{general})
	scenario.Same(r, "users of OUTSIDE", s.Users("OUTSIDE"), []config.User{own})
	parse(r, false, configs(scenario.Pick(r, text+text, text+"Other {", "KafkaServer { com.example.Module required; };"))...)
}
