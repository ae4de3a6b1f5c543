package admin

// These checks cover the configs that a start must reject, because the broker would otherwise admit more
// clients or keep fewer records than its operator expects.

import (
	"strings"

	"barnabas/core/config"
	"barnabas/sim/scenario"
)

// checkSecurityConfigs adds one defect at a time to configs that are valid.
func checkSecurityConfigs(r *scenario.Run) {
	const (
		own      = "listener.name.sasl_ssl."
		plain    = "org.apache.kafka.common.security.plain.PlainLoginModule "
		bearer   = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
		kerberos = `com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="keytab" `

		plainJAAS, bearerJAAS, kerberosJAAS = own + "plain.sasl.jaas.config", own + "oauthbearer.sasl.jaas.config", own + "gssapi.sasl.jaas.config"
	)
	valid := []string{
		"listeners", "SASL_SSL://a:1", "sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER,GSSAPI", "sasl.kerberos.service.name", "kafka",
		"sasl.oauthbearer.jwks.endpoint.url", "file:/keys", "sasl.oauthbearer.expected.audience", "kafka", "sasl.oauthbearer.expected.issuer", "issuer",
		kerberosJAAS, kerberos + `principal="kafka/a@REALM";`, plainJAAS, plain + `required user_ann="\101\t"; // a comment`,
		"ssl.trustmanager.algorithm", "PKIX", "listener.name.other.ssl.provider", "unused", "vendor.setting", "1",
	}
	scenario.Same(r, "users", parse(r, true, valid...).Users("SASL_SSL"), []config.User{{Name: "ann", Password: "A\t", Mechanism: "PLAIN"}})
	for _, defect := range [][2]string{
		{plainJAAS, plain + "required"},
		{plainJAAS, plain + "user_ann=a;"},
		{plainJAAS, plain + "required; " + plain + "required;"},
		{plainJAAS, plain + "required user_ann;"},
		{plainJAAS, plain + `required user_ann="a;`},
		{plainJAAS, plain + "required; /* a comment"},
		{plainJAAS, plain + "required user_ann=a # user_bob=b\n;"},
		{plainJAAS, plain + "required user_ann=\"\xff\";"},
		{plainJAAS, plain + "required tokenauth=true;"},
		{plainJAAS, "com.example.Module required;"},
		{"plain.sasl.jaas.config", plain + "required;"},
		{bearerJAAS, bearer + `unsecuredLoginStringClaim_sub="admin";`},
		{kerberosJAAS, kerberos + ";"},
		{kerberosJAAS, kerberos + `principal="kafka@REALM";`},
		{kerberosJAAS, kerberos + `principal="kafka/a@REALM" serviceName="other";`},
		{"sasl.enabled.mechanisms", ""},
		{"sasl.enabled.mechanisms", "PLAIN,DIGEST-MD5"},
		{"sasl.oauthbearer.expected.audience", ""},
		{"sasl.oauthbearer.jwks.endpoint.url", "ftp://a/keys"},
		{"sasl.oauthbearer.sub.claim.name", ""},
		{own + "plain.sasl.server.callback.handler.class", "com.example.Handler"},
		{"ssl.engine.factory.class", "com.example.Factory"},
		{"ssl.keystore.location", "-----BEGIN PRIVATE KEY-----"},
		{"listener.security.protocol.map", "SASL_SSL"},
		{"listener.security.protocol.map", "SASL_SSL:TLS"},
		{"authorizer.class.name", "com.example.Authorizer"},
		// A misspelled config would be ignored.
		{"authorizer", config.StandardAuthorizer},
		{own + "ssl.client.aut", "required"},
		{"log.retention.hour", "8760"},
		{"retention.ms", "-1"},
	} {
		parse(r, false, append(valid[:len(valid):len(valid)], defect[:]...)...)
	}
}

// checkDowngrades restarts with other listeners or without the authorizer. Admitting more clients needs a
// consent that the previous start did not have (rule S60).
func checkDowngrades(r *scenario.Run) {
	const (
		consent = "security.downgrade"
		sasl    = "listeners SASL_PLAINTEXT://a:1 "
		acls    = "authorizer.class.name " + config.StandardAuthorizer + " "
	)
	for _, c := range []struct {
		before, after string
		isAccepted    bool
	}{
		{sasl + acls, sasl + acls, true},
		{sasl + acls, sasl, false},
		{sasl + acls, sasl + consent + " authentication", false},
		{sasl + acls, sasl + consent + " authorization", true},
		{sasl + acls, sasl + "takeover.ignore.acls true", true},
		{sasl + acls + consent + " authorization", sasl + consent + " authorization", false},
		{sasl, "listeners PLAINTEXT://a:1", false},
		{sasl, "listeners PLAINTEXT://a:1 " + consent + " authentication", true},
		{sasl, "listeners SSL://a:1 ssl.client.auth required", true},
		{sasl, "listeners SASL_PLAINTEXT://a:1,PLAINTEXT://a:2", false},
		{"listeners SASL_PLAINTEXT://a:1,PLAINTEXT://127.0.0.1:2", "listeners SASL_PLAINTEXT://a:1,PLAINTEXT://a:2", false},
	} {
		before, after := parse(r, true, strings.Fields(c.before)...), parse(r, true, strings.Fields(c.after)...)
		if err := after.CheckAccessControls(before.AccessControls(), before.Protective()); (err == nil) != c.isAccepted {
			r.Wrong("a start after one with %q is accepted: got %v, want %t", c.before, err, c.isAccepted)
		}
	}
}

// checkKeptRetention restarts with or without an earlier retention. Only a new value may shorten it (rule S60).
func checkKeptRetention(r *scenario.Run) {
	const name = "log.retention.hours"
	for _, c := range []struct{ before, after, want string }{
		{name + " 999", "", "999"},
		{name + " 1", "", "168"},
		{name + " 999", name + " 1", "1"},
		{name + " 168 " + name + " 999", name + " 168", "999"},
	} {
		before := parse(r, true, strings.Fields(c.before)...)
		kept, _ := parse(r, true, strings.Fields(c.after)...).Keep(before.Protective())
		scenario.Same(r, "retention after a start with "+c.before, displayedValue(kept, name), c.want)
	}
}
