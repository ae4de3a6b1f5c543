package registry_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/registry"
)

const (
	topic   = registry.DefaultTopic
	witness = topic + "_highest_id"
	noop    = `{"keytype":"NOOP","magic":0}`
)

func expectRecords(t *testing.T, got []string, want ...string) {
	t.Helper()
	for _, r := range want {
		if !slices.Contains(got, r) {
			t.Errorf("no record %s in:\n%s", r, strings.Join(got, "\n"))
		}
	}
}

func TestRecordsHaveConfluentsFormat(t *testing.T) {
	c := startCluster(t)
	c.start(registry.Options{}).run(`
		POST /subjects/a<b/versions {"schema":"\"int\""} => 200
		POST /subjects/j/versions {"schema":"{}","schemaType":"JSON"} => 200
		PUT /config {"compatibility":"FULL"} => 200
		PUT /mode/j {"mode":"READONLY"} => 200
		DELETE /subjects/a<b => 200
		DELETE /subjects/a<b?permanent=true => 200`)
	const key = `{"keytype":"SCHEMA","subject":"a<b","version":1,"magic":1}`
	expectRecords(t, c.records(topic), noop, key,
		key+` {"subject":"a<b","version":1,"id":1,"schema":"\"int\"","deleted":false}`,
		key+` {"subject":"a<b","version":1,"id":1,"schema":"\"int\"","deleted":true}`,
		`{"keytype":"SCHEMA","subject":"j","version":1,"magic":1} {"subject":"j","version":1,"id":2,"schemaType":"JSON","schema":"{}","deleted":false}`,
		`{"keytype":"CONFIG","subject":null,"magic":0} {"compatibilityLevel":"FULL"}`,
		`{"keytype":"MODE","subject":"j","magic":0} {"mode":"READONLY"}`)
}

func TestTakeOver(t *testing.T) {
	c := startCluster(t)
	const (
		redpandaKey  = `{"keytype":"SCHEMA","subject":"redpanda","version":1,"magic":1,"seq":0,"node":2}`
		reorderedKey = `{"subject":"spaced","version":1,"magic":1,"keytype":"SCHEMA"}`
		configKey    = `{"subject":"spaced","magic":0,"keytype":"CONFIG"}`
		inContext    = `{"keytype":"SCHEMA","subject":":.dev:s","version":1,"magic":1} ` +
			`{"subject":":.dev:s","version":1,"id":1,"schema":"\"bytes\"","deleted":false}`
	)
	c.createTopic(topic, 1,
		redpandaKey+` {"subject":"redpanda","version":1,"id":1,"schema":"\"int\"","deleted":false}`,
		`{"keytype":"SCHEMA","subject":"loser","version":1,"magic":1,"seq":0,"node":1} {"id":1,"schema":"\"long\""}`,
		reorderedKey+` {"id":2,"schema":"{ \"items\": \"int\", \"type\": \"array\" }","ts":17}`,
		configKey+` {"compatibilityLevel":"NONE"}`,
		`{"keytype":"SCHEMA","subject":"broken","version":1,"magic":1} {"id":3,"schema":"{not a schema"}`,
		`{"keytype":"SCHEMA","subject":"secret","version":1,"magic":1} {"id":4,"schema":"\"string\"","ruleSet":{"domainRules":[{"type":"ENCRYPT"}]}}`,
		`{"keytype":"SCHEMA","subject":"soft","version":1,"magic":1} {"id":5,"schema":"\"float\""}`,
		`{"keytype":"DELETE_SUBJECT","subject":"soft","magic":0} {"subject":"soft","version":1}`,
		`{"keytype":"SCHEMA","subject":"cleared","version":1,"magic":1} {"id":6,"schema":"\"null\"","deleted":true}`,
		`{"keytype":"CLEAR_SUBJECT","subject":"cleared","magic":0} {"subject":"cleared"}`,
		`{"keytype":"SCHEMA","subject":"compacted","version":7,"magic":1}`,
		`{"keytype":"DELETE_SUBJECT","subject":"compacted","magic":0} {"subject":"compacted","version":7}`,
		`{"keytype":"SCHEMA","subject":"gone","version":1,"magic":1} {"id":9,"schema":"\"double\""}`,
		`{"keytype":"SCHEMA","subject":"gone","version":1,"magic":1}`,
		`{"keytype":"CONFIG","subject":"aliased","magic":0} {"alias":"redpanda"}`,
		`{"keytype":"ASSOC","subject":"x","magic":0} {}`, inContext, "garbage value", noop)
	n := c.start(registry.Options{})
	n.expectWarnings("its seq is not its offset", "ASSOC", `invalid key "garbage"`)
	n.run(`
		GET /subjects?deleted=true => 200 [":.dev:s","broken","redpanda","secret","soft","spaced"]
		GET /subjects?deletedOnly=true => 200 ["soft"]
		GET /schemas/ids/1/schema => 200 "int"
		GET /schemas/ids/3/schema => 200 {not a schema
		POST /subjects/broken/versions {"schema":"\"int\""} => 409 cannot be parsed
		POST /subjects/spaced/versions {"schema":"{\"items\":\"int\",\"type\":\"array\"}"} => 200 "version":1,"id":2,
		GET /schemas/ids/4 => 200 "ruleSet":{"domainRules":[{"type":"ENCRYPT"}]}
		GET /schemas/ids/1/schema?subject=:.dev: => 200 "bytes"
		GET /subjects/aliased/versions/1 => 200 "subject":"redpanda"
		POST /subjects/plain/versions {"schema":"\"string\""} => 200 "id":10,
		POST /subjects/secret/versions {"schema":"\"bytes\""} => 200 "ruleSet":{"domainRules":[{"type":"ENCRYPT"}]}
		DELETE /subjects/spaced => 200 [1]
		DELETE /subjects/spaced?permanent=true => 200 [1]
		DELETE /subjects/redpanda => 200 [1]
		DELETE /subjects/redpanda?permanent=true => 200 [1]`)
	records := c.records(topic)
	expectRecords(t, records, redpandaKey, reorderedKey, configKey,
		`{"keytype":"SCHEMA","subject":"spaced","version":1,"magic":1} {"subject":"spaced","version":1,"id":2,`+
			`"schema":"{ \"items\": \"int\", \"type\": \"array\" }","deleted":true,"ts":17}`)
	if !strings.Contains(strings.Join(records, ""), `retired_id_9"`) {
		t.Error("the id 9 was not retired, so compaction would erase it")
	}
	_, err := registry.Export(testContext(t), registry.Options{Brokers: []string{c.Address()}}, "exported")
	must(t, err)
	expectRecords(t, c.records("exported"), inContext, `{"keytype":"ASSOC","subject":"x","magic":0} {}`)
}

func TestUnsafeTopicsAreRejected(t *testing.T) {
	c := startCluster(t)
	c.createTopic("wide", 2)
	c.expectRefusal(registry.Options{Topic: "wide"}, "has 2 partitions")
	n := c.start(registry.Options{})
	for _, config := range [][3]string{
		{"cleanup.policy", "compact,delete", "compact"}, {"unclean.leader.election.enable", "true", "false"},
	} {
		for _, name := range []string{topic, witness} {
			c.setConfig(name, config[0], config[1])
			c.expectRefusal(registry.Options{}, config[0]+"="+config[1])
			n.run(`POST /subjects/s/versions {"schema":"\"int\""} => 50001 ` + config[0])
			c.setConfig(name, config[0], config[2])
		}
	}
	n.run(`POST /subjects/s/versions {"schema":"\"int\""} => 200 "id":1,`)
}

// A program that exits when Ready fails must already have logged the warning.
func TestWarningPrecedesItsError(t *testing.T) {
	c := startCluster(t)
	c.createTopic(topic, 2)
	warnings, resume := make(chan string, 1), make(chan struct{})
	r, err := registry.Start(registry.Options{Brokers: []string{c.Address()}, Warn: func(message string) {
		warnings <- message
		<-resume
	}})
	must(t, err)
	defer r.Close()
	warning := <-warnings
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	if err := r.Ready(expired); err == nil || err.Error() == warning {
		t.Errorf("Ready during the warning: got %v, want another error", err)
	}
	close(resume)
	if err := r.Ready(testContext(t)); err == nil || err.Error() != warning {
		t.Errorf("Ready after the warning: got %v, want %s", err, warning)
	}
}

// startWithTwoSchemas returns a registry whose topic has the ids 1 and 2, and the offset between them.
func startWithTwoSchemas(c *cluster) (n node, between int64) {
	n = c.start(registry.Options{})
	n.run(`POST /subjects/a/versions {"schema":"\"int\""} => 200 "id":1,`)
	between = int64(len(c.records(topic)))
	n.run(`POST /subjects/b/versions {"schema":"\"long\""} => 200 "id":2,`)
	return n, between
}

const registerThird = `POST /subjects/c/versions {"schema":"\"string\""}`

func TestDeletedTopicReusesNoID(t *testing.T) {
	c := startCluster(t)
	running, _ := startWithTwoSchemas(c)
	idle := c.start(registry.Options{})
	c.deleteTopic(topic)
	running.await(registerThird, 50001)
	running.expectWarnings("was deleted")
	c.expectRefusal(registry.Options{}, "was deleted: schema ids up to 2")

	// This is what a restore of an older copy leaves.
	c.createTopic(topic, 1, `{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} {"id":1,"schema":"\"int\""}`)
	c.expectRefusal(registry.Options{}, "its highest schema id is 1, but 2 was assigned")
	for _, n := range []node{running, idle} {
		n.run(registerThird + " => 50001 restore the topic")
		n.run("GET /schemas/ids/2 => 200")
		n.Close()
	}

	c.deleteTopic(topic)
	_, err := registry.Export(testContext(t), registry.Options{Brokers: []string{c.Address()}}, topic)
	must(t, err)
	c.start(registry.Options{}).run(registerThird + ` => 200 "id":3,
		PUT /mode/b {"mode":"IMPORT"} => 200
		POST /subjects/b/versions {"schema":"\"long\"","id":2,"version":1} => 200 "id":2,`)
}

func TestTruncatedTopicReusesNoID(t *testing.T) {
	c := startCluster(t)
	running, between := startWithTwoSchemas(c)
	c.setConfig(topic, "cleanup.policy", "delete")
	deleted, err := c.admin.DeleteRecords(testContext(t), kadm.Offsets{topic: {0: {Topic: topic, At: between}}})
	must(t, err)
	must(t, deleted.Error())
	c.setConfig(topic, "cleanup.policy", "compact")
	c.expectRefusal(registry.Options{}, "was truncated")
	running.run(registerThird + ` => 50001 was truncated
		GET /subjects => 200 ["a","b"]`)
	running.Close()

	_, err = registry.Export(testContext(t), registry.Options{Brokers: []string{c.Address()}}, "salvaged")
	must(t, err)
	c.deleteTopic(topic)
	_, err = registry.Export(testContext(t), registry.Options{Brokers: []string{c.Address()}, Topic: "salvaged"}, topic)
	must(t, err)
	c.start(registry.Options{}).run(`
		GET /subjects => 200 ["b"]
		` + registerThird + ` => 200 "id":3,
		PUT /mode/a {"mode":"IMPORT"} => 200
		POST /subjects/a/versions {"schema":"\"int\"","id":1,"version":1} => 200 "id":1,`)
}

func TestAddedPartitionsStopWritesButNoExport(t *testing.T) {
	c := startCluster(t)
	running, _ := startWithTwoSchemas(c)
	added, err := c.admin.UpdatePartitions(testContext(t), 3, topic)
	must(t, err)
	must(t, added.Error())
	running.run(registerThird + " => 50001 has 3 partitions")
	running.expectWarnings("has 3 partitions")
	running.Close()

	_, err = registry.Export(testContext(t), registry.Options{Brokers: []string{c.Address()}}, "exported")
	must(t, err)
	c.start(registry.Options{Topic: "exported"}).run(registerThird + ` => 200 "id":3,`)
}

func TestRunningRegistryReplacesADeletedWitness(t *testing.T) {
	c := startCluster(t)
	running, _ := startWithTwoSchemas(c)
	running.run(`PUT /config {"compatibility":"NONE"} => 200`) // reads the witness to its end
	c.deleteTopic(witness)
	running.run(`PUT /config {"compatibility":"FULL"} => 200`)
	expectRecords(t, c.records(witness), "highest-id 2")
}

// A registry that has not seen the lost records learns of them from the witness before it writes.
func TestRunningRegistryChecksTheWitness(t *testing.T) {
	c := startCluster(t)
	running, _ := startWithTwoSchemas(c)
	later := &kgo.Record{Topic: witness, Key: []byte("highest-id"), Value: []byte("3")}
	must(t, c.client.ProduceSync(testContext(t), later).FirstErr())
	running.run(registerThird + " => 50001 has lost records")
	running.expectWarnings("has lost records")
}

func TestExportHasOnlyCommittedState(t *testing.T) {
	c := startCluster(t)
	n, _ := startWithTwoSchemas(c)
	n.run(`
		PUT /config/a {"compatibility":"FULL"} => 200
		DELETE /subjects/b => 200
		DELETE /subjects/b?permanent=true => 200`)
	ctx, options := testContext(t), registry.Options{Brokers: []string{c.Address()}}
	c.connect(kgo.TransactionalID("schema-registry-" + topic))
	must(t, c.client.BeginTransaction())
	must(t, c.client.ProduceSync(ctx, &kgo.Record{
		Topic: topic, Key: []byte(`{"keytype":"SCHEMA","subject":"aborted","version":1,"magic":1}`),
		Value: []byte(`{"id":1,"schema":"\"bytes\""}`),
	}).FirstErr())
	must(t, c.client.EndTransaction(ctx, kgo.TryAbort))
	n.run(`GET /subjects => 200 ["a"]`)

	count, err := registry.Export(ctx, options, "exported")
	must(t, err)
	got := c.records("exported")
	if text := strings.Join(got, "\n"); count != 4 || len(got) != count || strings.Contains(text, "aborted") || got[3] != noop {
		t.Errorf("got %d records, want a schema, a retired id, a config and a NOOP:\n%s", count, text)
	}
	c.start(registry.Options{Topic: "exported"}).run(`
		GET /config/a => 200 FULL
		` + registerThird + ` => 200 "id":3,`)
	if _, err := registry.Export(ctx, options, "exported"); err == nil || !strings.Contains(err.Error(), "already exists") {
		t.Errorf("a second export: got %v", err)
	}
	options.Topic = "typo"
	if _, err := registry.Export(ctx, options, "other"); err == nil || !strings.Contains(err.Error(), "does not exist") {
		t.Errorf("export of a missing topic: got %v", err)
	}
}
