package config

import (
	"strings"
	"testing"
)

// parseWords parses NAME=VALUE words. They are from a file, unless they start with env: or flag:.
func parseWords(words string) (*Settings, error) {
	var pairs []Pair
	for word := range strings.FieldsSeq(words) {
		origin := Origin{Source: FromFile, Name: "f"}
		if rest, ok := strings.CutPrefix(word, "env:"); ok {
			word, origin.Source = rest, FromEnvironment
		} else if rest, ok := strings.CutPrefix(word, "flag:"); ok {
			word, origin.Source = rest, FromFlag
		}
		name, value, _ := strings.Cut(word, "=")
		pairs = append(pairs, Pair{name, value, origin})
	}
	s, _, err := Parse(pairs)
	return s, err
}

func mustParseWords(t *testing.T, words string) *Settings {
	t.Helper()
	s, err := parseWords(words)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// advisedFlags returns the flags that a message names, as words for parseWords.
func advisedFlags(message string) (words string) {
	for _, rest := range strings.Split(message, "--set ")[1:] {
		words += " flag:" + strings.Fields(rest)[0]
	}
	return words
}

func TestOnlyANewValueWeakensProtection(t *testing.T) {
	for _, c := range []struct{ earlier, now, kept string }{
		{"log.retention.hours=-1", "", "log.retention.hours=-1"},
		{"log.retention.minutes=20000", "", "log.retention.minutes=20000"},
		{"log.retention.hours=1", "", ""},
		{"log.retention.hours=-1", "log.retention.hours=1", ""},
		{"log.retention.ms=-1", "log.retention.hours=1", ""},
		{"log.retention.hours=168 env:log.retention.hours=-1", "log.retention.hours=168", "log.retention.hours=-1"},
		{"log.retention.hours=168 env:log.retention.ms=-1", "log.retention.hours=168", "log.retention.ms=-1"},
		{"log.retention.hours=168 flag:log.retention.ms=-1", "log.retention.hours=168 flag:log.retention.hours=168", ""},
		{"env:log.retention.ms=-1 flag:log.retention.hours=168", "flag:log.retention.hours=168", "log.retention.ms=-1"},
		{"flag:log.retention.ms=5 flag:log.retention.ms=-1", "flag:log.retention.ms=5", "log.retention.ms=-1"},
		{"log.retention.ms=5 flag:log.retention.ms=5 flag:log.retention.ms=-1", "log.retention.ms=5", "log.retention.ms=-1"},
		{"log.message.timestamp.type=LogAppendTime", "", "log.message.timestamp.type=LogAppendTime"},
		{"log.message.timestamp.type=LogAppendTime", "log.message.timestamp.type=CreateTime", ""},
		{"log.retention.bytes=100", "", ""},
		{"log.retention.bytes=100 env:log.retention.bytes=-1", "log.retention.bytes=100", "log.retention.bytes=-1"},
		{"log.local.retention.ms=1 env:log.local.retention.ms=9", "log.local.retention.ms=1", "log.local.retention.ms=9"},
		{"log.local.retention.bytes=9", "", ""},
		{"log.cleanup.policy=compact", "", "log.cleanup.policy=compact"},
		{"log.cleanup.policy=delete", "", ""},
		{"log.cleaner.min.compaction.lag.ms=5", "", "log.cleaner.min.compaction.lag.ms=5"},
		{"log.cleaner.delete.retention.ms=900000000", "", "log.cleaner.delete.retention.ms=900000000"},
		{"log.cleaner.enable=false", "", "log.cleaner.enable=false"},
		{"offsets.retention.minutes=99999", "", "offsets.retention.minutes=99999"},
		{"allow.everyone.if.no.acl.found=true", "", ""},
		{"allow.everyone.if.no.acl.found=true env:allow.everyone.if.no.acl.found=false", "allow.everyone.if.no.acl.found=true", "allow.everyone.if.no.acl.found=false"},
	} {
		previous := mustParseWords(t, c.earlier)
		for start := range 2 { // the second start has only what the first has stored
			s, warnings := mustParseWords(t, c.now).Keep(previous.Protective())
			var kept string
			for _, setting := range s.All() {
				if setting.Origin.Source == FromEarlierStart {
					kept += setting.Name + "=" + setting.Value
				}
			}
			if kept != c.kept || (len(warnings) > 0) != (kept != "") {
				t.Fatalf("%q, then %q, start %d: kept %q with warnings %q, want %q", c.earlier, c.now, start, kept, warnings, c.kept)
			}
			if previous = s; kept != "" {
				advice := advisedFlags(string(warnings[0]))
				if _, left := mustParseWords(t, c.now+advice).Keep(s.Protective()); len(left) > 0 {
					t.Errorf("%q, then %q:%s is no way out", c.earlier, c.now, advice)
				}
			}
		}
	}
}

func TestDroppedAccessControlIsRejected(t *testing.T) {
	const sasl, tls = "listeners=SASL_PLAINTEXT://:1 admin.password=0123456789abcdef ", "listeners=SSL://:1 ssl.keystore.location=k ssl.truststore.location=t "
	const named = sasl + "listener.security.protocol.map=A:SASL_PLAINTEXT,B:SASL_PLAINTEXT,OPEN:PLAINTEXT inter.broker.listener.name=B listeners="
	const acls = "authorizer.class.name=" + StandardAuthorizer + " "
	for _, c := range []struct {
		earlier, now string
		isRejected   bool
	}{
		{sasl, "", true},
		{sasl, "security.downgrade=authorization", true},
		{sasl, "security.downgrade=authentication", false},
		{sasl, sasl + "listeners=SASL_PLAINTEXT://:1,PLAINTEXT://:2", true},
		{named + "B://:2", named + "OPEN://:1,B://:2", true},
		{named + "B://:2,OPEN://localhost:3", named + "B://:2,OPEN://:3", true},
		{named + "B://:2,OPEN://:3", named + "B://:2,OPEN://localhost:4", false},
		{named + "B://:2", named + "B://:2,OPEN://:3 controller.listener.names=OPEN", true},
		{sasl + "listeners=SASL_PLAINTEXT://:1,PLAINTEXT://:2", sasl + "listeners=SASL_PLAINTEXT://:1,PLAINTEXT://:2,C://:3 controller.listener.names=C", false},
		{sasl, tls + "ssl.client.auth=required", false},
		{tls + "ssl.client.auth=required", tls, true},
		{"", "", false},
		{named + "A://:1,B://:2", named + "OPEN://:1,B://:2", true},
		{named + "A://:1,B://:2", named + "B://:2", false},
		{named + "A://:1,B://:2,OPEN://:3", named + "B://:2,OPEN://:3", false},
		{acls, "security.downgrade=authorization", false},
		{acls, "takeover.ignore.acls=true", false},
		{acls + "security.downgrade=authorization", "security.downgrade=authorization", true},
		{acls + "flag:security.downgrade=authorization", "flag:security.downgrade=authorization", true},
		{acls + "takeover.ignore.acls=true", "takeover.ignore.acls=true", true},
		{sasl + "env:security.downgrade=authentication", "env:security.downgrade=authentication", true},
		{"security.downgrade=authorization", "security.downgrade=authorization", false},
	} {
		earlier := mustParseWords(t, c.earlier)
		check := func(now string) error {
			return mustParseWords(t, now).CheckAccessControls(earlier.AccessControls(), earlier.Protective())
		}
		err := check(c.now)
		if err != nil && check(c.now+advisedFlags(err.Error())) != nil {
			t.Errorf("%q, then %q: no way out in %q", c.earlier, c.now, err)
		}
		if (err != nil) != c.isRejected {
			t.Errorf("%q, then %q: got %v, want rejected: %t", c.earlier, c.now, err, c.isRejected)
		}
	}
}

func TestCertificateSuperUser(t *testing.T) {
	const users = "super.users=User:CN=broker2;User:ann listeners=SSL://:1 ssl.keystore.location=k ssl.truststore.location=t "
	s := mustParseWords(t, users+"ssl.client.auth=required")
	for name, want := range map[string]bool{"CN=broker2": true, "CN=shop": false, "ann": false} {
		if got := s.IsCertificateSuperUser(name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
	if mustParseWords(t, users).IsCertificateSuperUser("CN=broker2") {
		t.Error("a name is reserved although no listener accepts certificates")
	}
}

func TestNearMissesAreRejected(t *testing.T) {
	for name, meant := range map[string]string{
		"log.retention.hour": "log.retention.hours", "log.retention.days": "log.retention.ms", "LOG_RETENTION_MS": "log.retention.ms",
		"retention.ms": "log.retention.ms", "cleanup.policy": "log.cleanup.policy", "log.clean.policy": "log.cleanup.policy",
		"offset.retention.minutes": "offsets.retention.minutes", "offsets.retention.hours": "offsets.retention.minutes",
		"min.insync.replica": "min.insync.replicas", "log.segmnet.bytes": "log.segment.bytes",
		"authorizer": "authorizer.class.name", "authoriser": "authorizer.class.name",
	} {
		if _, err := parseWords(name + "=1"); err == nil || !strings.HasSuffix(err.Error(), "the nearest is "+meant) {
			t.Errorf("%s: got %v, want an error that names %s", name, err, meant)
		}
	}
	for name := range strings.FieldsSeq(`confluent.log.placement.constraints confluent.tier.local.hotset.ms
		confluent.metrics.reporter.topic.retention.ms confluent.license.topic.replication.factor kafka.metrics.polling.interval.secs
		cruise.control.metrics.topic.retention.ms cruise.control.metrics.topic.min.insync.replicas strimzi.authorization.client.id
		opa.authorizer.url rsm.config.retention.ms remote.log.metadata.topic.retention.ms log.flush.interval.ms
		log.cleaner.threads zookeeper.connect bootstrap.servers group.id client.id schema.registry.url`) {
		if _, err := parseWords(name + "=1"); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestIgnoredKafkaVariablesDropNoProtection(t *testing.T) {
	for variable, isRejected := range map[string]bool{
		"KAFKA_LOG_RETENTION_HOURS=-1": true, "KAFKA_CFG_LOG_CLEANUP_POLICY=compact": true, "KAFKA_AUTHORIZER_CLASS_NAME=x": true,
		"KAFKA_OFFSETS_RETENTION_MINUTES=1": false, "KAFKA_LOG_RETENTION_HOURS=": false, "KAFKA_NUM_PARTITIONS=3": false,
	} {
		if err := mustParseWords(t, "offsets.retention.minutes=5").CheckKafkaVariables([]string{variable}); (err != nil) != isRejected {
			t.Errorf("%s: got %v, want rejected: %t", variable, err, isRejected)
		}
	}
}
