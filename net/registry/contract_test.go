package registry_test

import (
	"testing"

	"barnabas/net/registry"
)

func TestContracts(t *testing.T) {
	c := startCluster(t)
	const (
		owner  = `"metadata":{"properties":{"owner":"a"}}`
		rules  = `"ruleSet":{"encodingRules":[{"name":"e","type":"ENCRYPT_PAYLOAD"}]}`
		stored = `"ruleSet":{"encodingRules":[{"name":"e","kind":"TRANSFORM","mode":"WRITEREAD","type":"ENCRYPT_PAYLOAD","disabled":false}]}`
	)
	c.start(registry.Options{}).run(`
		POST /subjects/s/versions {"schema":"\"int\""} => 200 "id":1,
		POST /subjects/s/versions {%[1]s,%[2]s} => 200 "version":2,"id":2,
		POST /subjects/s/versions {"schema":"\"long\""} => 200 %[1]s,%[3]s`, owner, rules, stored)
	c.start(registry.Options{}).run(`
		GET /schemas/ids/3 => 200 %[1]s,%[3]s
		POST /subjects/s/versions {"schema":"\"long\""} => 200 "version":3,"id":3,
		POST /subjects/s {"schema":"\"int\""} => 200 "id":1,
		POST /subjects/s {"schema":"\"int\"",%[1]s,%[2]s} => 200 "id":2,
		POST /subjects/s {"schema":"\"int\"","metadata":{"properties":{"owner":"b"}}} => 40403
		POST /subjects/t/versions {"schema":"\"int\"",%[1]s,%[2]s} => 200 "id":2,
		POST /subjects/s/versions {"metadata":{},"ruleSet":{}} => 200 "schemaType":"AVRO","schema":"\"long\""
		GET /subjects/s/metadata?key=owner&value=a => 200 "version":3,
		GET /subjects/s/metadata?key=owner&value=b => 40403
		GET /schemas?ruleType=CEL => 200 []

		PUT /config/s {"defaultMetadata":{"properties":{"a":1,"owner":"x"}},"overrideRuleSet":{"domainRules":[{"name":"c","type":"CEL"}]}} => 200
		POST /subjects/s/versions {"schema":"\"long\""} => 200 "version":5,
		POST /subjects/s/versions {"schema":"\"long\""} => 200 "version":5,
		POST /subjects/s/versions {%[1]s,"ruleSet":{"domainRules":[{"name":"c","type":"X"}]}} => 200 {"a":"1","owner":"a"}
		GET /schemas?ruleType=X => 200 []

		DELETE /subjects/s/versions/3 => 200
		DELETE /subjects/s/versions/3?permanent=true => 200
		PUT /mode/u {"mode":"IMPORT"} => 200
		POST /subjects/u/versions {"schema":"\"int\"","id":2} => 42205 Overwrite
		POST /subjects/u/versions {"schema":"\"long\"","id":3} => 42205 Overwrite
		POST /subjects/u/versions {"schema":"\"long\"","id":3,%[1]s,%[2]s} => 200`, owner, rules, stored)
}

func TestMetadataThatTheRegistryInterprets(t *testing.T) {
	startCluster(t).start(registry.Options{}).run(`
		PUT /config {"compatibilityGroup":"major","validateFields":true} => 200
		POST /subjects/s/versions {"schema":"\"int\"","metadata":{"properties":{"major":"1"}}} => 200
		POST /subjects/s/versions {"schema":"\"string\""} => 409
		POST /subjects/s/versions {"schema":"\"string\"","metadata":{"properties":{"major":"2"}}} => 200
		POST /subjects/s/versions {"schema":"\"bytes\"","metadata":{"properties":{"major":"1"}}} => 409

		POST /subjects/v/versions {"schema":"\"int\"","metadata":{"properties":{"confluent:version":"1"}}} => 200
		POST /subjects/v/versions {"schema":"\"long\""} => 200 {"confluent:version":"2"}
		POST /subjects/v/versions {"schema":"\"long\""} => 200 "version":2,
		POST /subjects/v {"schema":"\"int\""} => 200 "version":1,

		POST /subjects/r/versions %s => 200
		POST /subjects/r/versions {"metadata":{"properties":{"confluent:reserved":"b, c"}}} => 200
		POST /subjects/r/versions %s => 409 has the reserved field
		POST /subjects/r/versions {"metadata":{"properties":{"confluent:reserved":"b"}}} => 409 no longer reserves`,
		record("a"), record("a", "c?"))
}
