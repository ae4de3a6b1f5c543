package registry_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"barnabas/net/registry"
)

func TestRegisterAndRead(t *testing.T) {
	c := startCluster(t)
	a, b := c.start(registry.Options{}), c.start(registry.Options{})
	a.run(`
		GET / => 200 {}
		GET /subjects => 200 []
		GET /schemas/types => 200 ["JSON","PROTOBUF","AVRO"]
		GET /contexts => 200 ["."]
		GET /associations/resources/-/orders?resourceType=topic => 404
		PATCH /subjects => 405
		POST /subjects/s %[1]s => 40401 Subject 's' not found.
		POST /subjects/s/versions?normalize=False&unknown=1 %[1]s => 200 "version":1,"id":1,
		POST /subjects/s/versions %[2]s => 200 "version":2,"id":2,
		POST /subjects/s/versions %[1]s => 200 "version":1,"id":1,
		POST /subjects/a%%2Fb.proto/versions %[2]s => 200 "subject":"a/b.proto","version":1,"id":2,
		POST /subjects/text/versions {"schema":"{ \"type\": \"string\" }","unknown":1,"metadata":{"tags":{}},"ruleSet":null} => 200 "schema":"\"string\""`,
		record("a"), record("a", "b?"))
	b.run(`
		GET /schemas/ids/3 => 200 {"guid":"095d71cf-1255-6b9d-5e33-0ad575b3df5d","schemaType":"AVRO","schema":"\"string\""}
		GET /schemas/guids/095d71cf-1255-6b9d-5e33-0ad575b3df5d => 200 "schema":"\"string\""
		GET /schemas/guids/095d71cf-1255-6b9d-5e33-0ad575b3df5d/ids => 200 [{"context":".","id":3}]
		GET /schemas/guids/unknown => 40403
		GET /schemas/ids/3/schema => 200 "string"
		GET /schemas/ids/4 => 40403 Schema 4 not found
		GET /schemas/ids/x => 40403
		GET /schemas/ids/2/subjects => 200 ["a/b.proto","s"]
		GET /schemas/ids/2/versions => 200 [{"subject":"a/b.proto","version":1},{"subject":"s","version":2}]
		GET /subjects/?limit=-1&deleted_only=False => 200 ["a/b.proto","s","text"]
		GET /subjects?offset=1&limit=1 => 200 ["s"]
		GET /subjects?subjectPrefix=te => 200 ["text"]
		GET /subjects/:.:s/versions => 200 [1,2]
		GET /subjects/s/versions/latest => 200 "version":2,"id":2,
		GET /subjects/s/versions/-1 => 200 "version":2,"id":2,
		GET /subjects/text/versions/1/schema => 200 "string"
		GET /subjects/s/versions/3 => 40402 Version 3 not found.
		GET /subjects/s/versions/0 => 42202
		GET /subjects/none/versions/1 => 40401
		GET /schemas?subjectPrefix=s&latestOnly=true => 200 "subject":"s","version":2
		GET /schemas?subjectPrefix=none => 200 []
		POST /subjects/s %s => 200 "version":1,"id":1,
		POST /subjects/s %s => 40403 Schema not found`, record("a"), record("z"))
}

func TestNormalize(t *testing.T) {
	n := startCluster(t).start(registry.Options{})
	const kind = `"schemaType":"PROTOBUF"`
	n.run(`
		POST /subjects/s/versions %[1]s => 200 "id":1,
		POST /subjects/s %[2]s => 40403
		POST /subjects/s?normalize=TRUE %[2]s => 200 "id":1,
		PUT /config/s {"normalize":true} => 200 {"normalize":true}
		GET /config/s => 200 {"compatibilityLevel":"BACKWARD","normalize":true}
		POST /subjects/s/versions %[2]s => 200 "id":1,`,
		schema(`syntax = "proto3"; message M { int32 b = 2; int32 a = 1; }`, kind),
		schema(`syntax = "proto3"; message M { int32 a = 1; int32 b = 2; }`, kind))
}

func TestProtobufTextAndDescriptorShareAnID(t *testing.T) {
	n := startCluster(t).start(registry.Options{})
	const kind = `"schemaType":"PROTOBUF"`
	n.run(`POST /subjects/s/versions %s => 200 "id":1,`, schema(`syntax = "proto3"; message M { int32 a = 1; }`, kind))
	var serialized struct{ Schema string }
	_, body := n.send("GET /schemas/ids/1?format=serialized")
	must(t, json.Unmarshal([]byte(body), &serialized))
	if strings.Contains(serialized.Schema, "message") {
		t.Errorf("format=serialized: got %s", body)
	}
	n.run(`
		POST /subjects/s/versions %[1]s => 200 "version":1,"id":1,
		POST /subjects/other/versions %[1]s => 200 "version":1,"id":1,
		POST /subjects/s/versions %[2]s => 409`, schema(serialized.Schema, kind), record("a"))
	n.run(`POST /subjects/s/versions %s => 200 "schema":%q`, schema(serialized.Schema, kind), serialized.Schema)
}

func TestLevels(t *testing.T) {
	n := startCluster(t).start(registry.Options{})
	// The history is compatible in both directions, but only step by step.
	history := []string{record("a"), record("a?")}
	candidates := map[string]string{
		"adds a required field":     record("a?", "b"),
		"removes what v1 needs":     record(),
		"requires what v2 may omit": record("a"),
	}
	for level, want := range map[string]string{
		"NONE": "yyy", "BACKWARD": "nyy", "BACKWARD_TRANSITIVE": "nyy", "FORWARD": "yyy", "FORWARD_TRANSITIVE": "yny",
		"FULL": "nyy", "FULL_TRANSITIVE": "nny",
	} {
		n.run(`PUT /config/%s {"compatibility":%q} => 200 {"compatibility":"%[1]s"}`, level, strings.ToLower(level))
		for _, body := range history {
			n.run("POST /subjects/%s/versions %s => 200", level, body)
		}
		for i, name := range []string{"adds a required field", "removes what v1 needs", "requires what v2 may omit"} {
			n.run(`POST /compatibility/subjects/%s/versions %s => 200 {"is_compatible":%t}`, level, candidates[name], want[i] == 'y')
		}
	}
	n.run(`
		POST /subjects/FULL_TRANSITIVE/versions %[1]s => 409 Schema being registered is incompatible with an earlier schema
		POST /compatibility/subjects/FULL_TRANSITIVE/versions/latest?verbose=true %[1]s => 200 {"is_compatible":true,"messages":[]}
		POST /compatibility/subjects/FULL_TRANSITIVE/versions/1?verbose=true %[1]s => 200 false,"messages":["version 1 cannot read
		POST /compatibility/subjects/FULL/versions/3 %[1]s => 40402
		POST /compatibility/subjects/new/versions/latest %[1]s => 200 {"is_compatible":true}
		POST /subjects/FORWARD/versions %[2]s => 200
		POST /subjects/FORWARD/versions %[1]s => 409

		POST /subjects/old/versions %[1]s => 200
		POST /subjects/old/versions %[3]s => 200
		POST /compatibility/subjects/old/versions %[4]s => 200 {"is_compatible":true}
		GET /config/old => 40408
		PUT /config {"compatibility":"BACKWARD_TRANSITIVE"} => 200
		GET /config/old?defaultToGlobal=true => 200 {"compatibilityLevel":"BACKWARD_TRANSITIVE"}
		POST /subjects/old/versions %[4]s => 409
		DELETE /config => 200 {"compatibilityLevel":"BACKWARD_TRANSITIVE"}
		GET /config => 200 {"compatibilityLevel":"BACKWARD"}
		DELETE /config/FULL => 200 {"compatibilityLevel":"FULL"}
		DELETE /config/FULL => 40401
		PUT /config {"compatibility":"SIDEWAYS"} => 42203
		PUT /config {} => 42203`, record(), record("a?", "b"), record("a?"), record("a"))
}

func TestDeletionAndReferences(t *testing.T) {
	n := startCluster(t).start(registry.Options{})
	user := schema(`{"type":"array","items":"R"}`, `"references":[{"name":"R","subject":"lib","version":-1}]`)
	n.run(`
		POST /subjects/user/versions %[1]s => 42201 no schema reference found
		POST /subjects/lib/versions %[2]s => 200 "id":1,
		POST /subjects/user/versions %[1]s => 200 "references":[{"name":"R","subject":"lib","version":1}]
		GET /subjects/lib/versions/1/referencedby => 200 [2]
		DELETE /subjects/lib => 42206
		DELETE /subjects/lib/versions/1 => 42206
		DELETE /subjects/user?permanent=true => 40405
		DELETE /subjects/user/versions/1?permanent=true => 40407
		PUT /config/user {"compatibility":"NONE"} => 200
		DELETE /subjects/user => 200 [1]
		GET /subjects/lib/versions/1/referencedby => 200 []
		GET /subjects/lib/versions/1/referencedby?deleted=true => 200 [2]
		DELETE /subjects/user => 40404
		DELETE /subjects/user/versions/1 => 40406
		GET /config/user => 40408
		GET /subjects => 200 ["lib"]
		GET /subjects?deleted=true => 200 ["lib","user"]
		GET /subjects?deletedOnly=true => 200 ["user"]
		GET /subjects/user/versions => 40401
		GET /subjects/user/versions/1?deleted=true => 200 "deleted":true
		GET /schemas/ids/2 => 200
		GET /schemas/ids/2/versions => 200 []
		DELETE /subjects/lib/versions/latest => 200 1
		DELETE /subjects/lib?permanent=true => 42206
		POST /subjects/lib %[2]s => 40401
		POST /subjects/lib?deleted=true %[2]s => 200 "version":1,
		POST /subjects/lib/versions %[2]s => 200 "version":2,"id":1,
		DELETE /subjects/user?permanent=true => 200 [1]
		GET /schemas/ids/2/subjects => 40403
		GET /schemas/ids/2 => 40403
		DELETE /subjects/user => 40401
		DELETE /subjects/lib/versions/1?permanent=true => 200 1
		GET /schemas/ids/1 => 200
		POST /subjects/user/versions %[1]s => 200 "version":1,"id":3,`, user, record("a"))
}

func TestModesAndImport(t *testing.T) {
	n := startCluster(t).start(registry.Options{})
	const badDefault = `{ "type": "record", "name": "R", "fields": [{"name": "a", "type": "int", "default": "x"}] }`
	n.run(`
		GET /mode => 200 {"mode":"READWRITE"}
		GET /mode/s => 40409
		PUT /mode {"mode":"SOMETIMES"} => 42204
		POST /subjects/s/versions {"schema":"\"int\""} => 200 "id":1,
		POST /subjects/s/versions {"schema":"\"long\"","id":7} => 42205 not in import mode
		POST /subjects/s/versions {"schema":"\"long\"","version":7} => 42201
		PUT /mode {"mode":"readonly"} => 200 {"mode":"READONLY"}
		POST /subjects/s/versions {"schema":"\"int\""} => 200 "id":1,
		POST /subjects/s/versions {"schema":"\"long\""} => 42205 read-only
		DELETE /subjects/s => 42205
		PUT /config/s {"compatibility":"NONE"} => 42205
		PUT /mode/s {"mode":"READWRITE"} => 200
		POST /subjects/s/versions {"schema":"\"long\""} => 200 "id":2,
		DELETE /subjects/s/versions/2 => 200
		DELETE /subjects/s/versions/2?permanent=true => 200
		DELETE /mode/s => 200 {"mode":"READWRITE"}
		GET /mode/s?defaultToGlobal=true => 200 {"mode":"READONLY"}

		PUT /mode {"mode":"IMPORT"} => 42205 Cannot import since found existing subjects
		PUT /mode?force=true {"mode":"IMPORT"} => 200
		POST /subjects/t/versions {"schema":"\"string\""} => 42205 not in read-write mode
		POST /subjects/t/versions %[1]s => 200 "version":5,"id":40,
		POST /subjects/t/versions %[1]s => 200 "version":5,"id":40,
		GET /schemas/ids/40/schema => 200 %[2]s
		POST /subjects/t/versions {"schema":"\"string\"","id":30,"version":3} => 200 "version":3,"id":30,
		POST /subjects/t/versions {"schema":"\"string\"","id":31,"version":3} => 42205
		POST /subjects/u/versions {"schema":"\"bytes\"","id":30} => 42205 Overwrite new schema with id 30
		POST /subjects/u/versions {"schema":"\"bytes\"","id":2} => 42205 Overwrite new schema with id 2
		POST /subjects/u/versions {"schema":"\"long\"","id":2} => 200
		GET /subjects/t/versions => 200 [3,5]
		PUT /mode {"mode":"READWRITE"} => 200
		POST /subjects/t %[3]s => 200 "id":40,
		POST /subjects/new/versions %[3]s => 42201
		POST /subjects/new/versions {"schema":"\"bytes\""} => 200 "id":41,

		PUT /mode/last {"mode":"IMPORT"} => 200
		POST /subjects/last/versions {"schema":"\"float\"","id":2147483647} => 200
		POST /subjects/more/versions {"schema":"\"double\""} => 42205 no schema ids left`,
		schema(badDefault, `"id":40,"version":5`), badDefault, schema(strings.ReplaceAll(badDefault, " ", "")))
}

func TestBadRequests(t *testing.T) {
	n := startCluster(t).start(registry.Options{})
	documented := func(bytes int) string {
		return schema(`{"type":"enum","name":"E","symbols":["A"],"doc":"` + strings.Repeat("x", bytes) + `"}`)
	}
	n.run(`
		POST /subjects/s/versions { => 400
		POST /subjects/s/versions {"schema":5} => 400
		POST /subjects/s/versions {} => 42201
		POST /subjects/s/versions {"schema":"{"} => 42201 Invalid schema
		POST /subjects/s/versions {"schema":"\"int\"","schemaType":"XML"} => 42201
		POST /subjects/s/versions {"schema":"{\"$ref\":\"other.json\"}","schemaType":"JSON"} => 42201
		POST /subjects/s/versions {"schema":"\"int\"","metadata":{"properties":{"owner":[]}}} => 400 metadata
		POST /subjects/s/versions {"schema":"\"int\"","ruleSet":{"domainRules":[{"type":"ENCRYPT"}]}} => 42210 want a name
		POST /subjects/s/versions {"schema":"\"int\"","ruleSet":{"otherRules":[{"type":"ENCRYPT"}]}} => 42210 otherRules
		POST /subjects/s/versions {"schema":"\"int\"","schemaTagsToAdd":[{}]} => 42205 schemaTagsToAdd
		PUT /config {"defaultRuleSet":{"migrationRules":[{"name":"a","type":"JSONATA"}]}} => 42210 UPGRADE
		PUT /config/s {"compatibilityPolicy":"LENIENT"} => 42205 compatibilityPolicy
		PUT /config/s {"alias":":.dev:"} => 42208
		POST /subjects/:.dev:/versions {"schema":"\"int\""} => 42208
		POST /subjects/:*:s/versions {"schema":"\"int\""} => 42208
		POST /subjects/:.__GLOBAL:s/versions {"schema":"\"int\""} => 42208
		POST /subjects/:.::.dev:s/versions {"schema":"\"int\""} => 42208
		GET /contexts/a:b/subjects => 400
		POST /subjects/a%%0Ab/versions {"schema":"\"int\""} => 42208
		POST /subjects/%s/versions {"schema":"\"int\""} => 42208
		POST /subjects/s/versions %s => 42209
		POST /subjects/s/versions %s => 42209 its record has
		POST /subjects/s/versions %s => 42209 a request may have
		GET /subjects => 200 []
		POST /subjects/s/versions %s => 200 "id":1,
		GET /schemas/ids/1?format=xml => 200`, strings.Repeat("s", 256),
		schema(strings.Repeat(`{"type":"array","items":`, 5000)+`"int"`+strings.Repeat("}", 5000)),
		documented(1<<20), documented(5<<20), documented(1<<20-1000))
	n.run("POST /subjects/s/versions {\"schema\":\"\xE4\"} => 400 not UTF-8")
	n.run("POST /subjects/marked/versions \uFEFF%s => 200", schema(`"int"`))
	for name, value := range map[string]string{"Origin": "http://other.example", "Sec-Fetch-Site": "cross-site"} {
		n.with(func(r *http.Request) { r.Header.Set(name, value) }).run("GET /subjects => 403")
	}
	n.with(func(r *http.Request) { r.Header.Set("Content-Type", "text/plain") }).run("POST /subjects/s {} => 415")
}

// Concurrent writes share transactions, so each must see the effects of the earlier ones.
func TestConcurrentRegistrations(t *testing.T) {
	c := startCluster(t)
	nodes := []node{c.start(registry.Options{}), c.start(registry.Options{})}
	const count = 40
	var clients sync.WaitGroup
	for i := range 2 * count {
		clients.Go(func() { nodes[i%2].run("POST /subjects/s/versions %s => 200", record(fmt.Sprintf("f%d?", i/2))) })
	}
	clients.Wait()
	nodes[0].run(`
		GET /subjects/s/versions/latest => 200 "version":%d,"id":%[1]d,
		GET /subjects/s/versions?offset=%d => 200 [%[1]d]`, count, count-1)
}

func TestKnownIDsAreServedDuringAnOutage(t *testing.T) {
	c := startCluster(t)
	n := c.start(registry.Options{})
	n.run(`
		POST /subjects/s/versions {"schema":"\"int\""} => 200
		GET /subjects => 200`)
	c.Kill()
	n.run("GET /schemas/ids/1 => 200")
	n.with(withShortDeadline(t)).run("GET /schemas/ids/2 => 50002")
	c.Restart()
	n.run(`POST /subjects/s/versions {"schema":"\"long\""} => 200 "version":2,`)
}

func TestBrokertestServesARegistry(t *testing.T) {
	c := startCluster(t)
	url := c.SchemaRegistry()
	response, err := http.Post(url+"/subjects/s/versions", "application/json", strings.NewReader(record("a")))
	must(t, err)
	defer response.Body.Close()
	if again := c.SchemaRegistry(); response.StatusCode != http.StatusOK || again != url {
		t.Errorf("got status %d, and the URLs %s and %s", response.StatusCode, url, again)
	}
}

func TestVersionMinusOneIsLatestOrRejected(t *testing.T) {
	startCluster(t).start(registry.Options{}).run(`
		PUT /config {"compatibility":"NONE"} => 200
		POST /subjects/s/versions {"schema":"\"int\"","version":-1} => 200 "version":1,
		POST /subjects/s/versions {"schema":"\"long\"","version":-1} => 200 "version":2,
		POST /subjects/s/versions {"schema":"\"long\"","version":-1} => 200 "version":2,
		POST /subjects/s/versions {"schema":"\"int\"","version":-1} => 42205
		DELETE /subjects/s/versions/1 => 200
		POST /subjects/s/versions {"schema":"\"int\"","version":-1} => 200 "version":3,
		POST /subjects/s/versions {"schema":"\"long\"","version":-1,"metadata":{"properties":{"a":"b"}}} => 200 "version":4,`)
}
