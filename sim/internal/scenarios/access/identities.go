package access

import (
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The users of the SCRAM JAAS configs: one on the controllers' listener, one on the clients'.
const (
	nodeUser, nodePassword = "node", "of the nodes"
	jaasUser, jaasPassword = "ops", "from an old file"
)

const kerberosJAAS = `com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="keytab" ` +
	`principal="kafka/host@REALM";`

func identitiesSetup(d *scenario.Draws) scenario.Setup {
	const mechanism = "SCRAM-SHA-256"
	jaas := func(user, password string) string {
		return (&config.Login{Mechanism: mechanism, User: user, Password: password}).JAAS()
	}
	return withSASL(d, scenario.Setup{Brokers: 3}, allMechanisms+",OAUTHBEARER").With(
		"listener.name.users.sasl.enabled.mechanisms", allMechanisms+",OAUTHBEARER,GSSAPI",
		"listener.name.users.gssapi.sasl.jaas.config", kerberosJAAS,
		"super.users", "User:ANONYMOUS;User:"+nodeUser, config.ControllerMechanism, mechanism,
		"listener.name.controller.scram-sha-256.sasl.jaas.config", jaas(nodeUser, nodePassword),
		"listener.name.users.scram-sha-256.sasl.jaas.config", jaas(jaasUser, jaasPassword),
		"sasl.oauthbearer.jwks.endpoint.url", "file:/keys.json",
		"sasl.oauthbearer.expected.audience", "kafka", "sasl.oauthbearer.expected.issuer", "issuer")
}

func playIdentities(r *scenario.Run) {
	grantIdentifyingACLs(&aclModel{r: r})
	for _, part := range scenario.Shuffled(r, []func(*scenario.Run){emptySubject, reservedTokens, clientJAAS, nodeJAAS, replacedPassword}) {
		part(r)
	}
	reservedTickets(r)
}

// reservedTickets checks that a Kerberos ticket needs its confirmation, and cannot name a built-in user.
func reservedTickets(r *scenario.Run) {
	for _, tokens := range [][2]string{{adminUser, adminUser}, {"ANONYMOUS", "ANONYMOUS"}, {"ann", "bob"}, {"ann", "ann"}} {
		r.Step("a client presents a ticket for %s, and confirms it as %s", tokens[0], tokens[1])
		l := dialSASL(r, scenario.Pick(r, r.Serving()...))
		l.mustHandshake("GSSAPI")
		l.sendToken(tokens[0])
		_, isAccepted := l.sendToken(tokens[1])
		if isAccepted != (tokens[1] == "ann") {
			r.Misidentified("the ticket of %s is accepted: %t", tokens[0], isAccepted)
		}
		if isAccepted {
			l.checkPrincipal(tokens[0])
		}
	}
}

// emptySubject connects with a certificate that has no subject. ANONYMOUS is a super user.
func emptySubject(r *scenario.Run) {
	r.Step("a client presents a certificate without a subject")
	request := &protocol.CreateAclsRequest{Creations: []acl{aclFor(nobody, allow, onCluster(opAll))}}
	c := r.Connect(scenario.Pick(r, r.Serving()...), scenario.Identity{User: env.EmptySubject})
	if code := scenario.Code(scenario.Call[protocol.Message](c, request, scenario.Latest)); code != protocol.ErrClusterAuthorizationFailed {
		r.Misidentified("CreateAcls from a client without a subject got %v", code)
	}
}

func reservedTokens(r *scenario.Run) {
	for _, user := range []string{nodeUser, adminUser, "ANONYMOUS", "ann"} {
		r.Step("a client presents a token for %s", user)
		l := dialSASL(r, scenario.Pick(r, r.Serving()...))
		l.mustHandshake("OAUTHBEARER")
		_, isAccepted := l.sendToken("n,,\x01auth=Bearer " + user + "\x01\x01")
		if isAccepted != (user == "ann") {
			r.Misidentified("the token of %s is accepted: %t", user, isAccepted)
		}
		if isAccepted {
			l.checkPrincipal(user)
		}
	}
}

// clientJAAS checks that the JAAS config of a client listener defines no user.
func clientJAAS(r *scenario.Run) {
	r.Step("%s authenticates with the password from the JAAS config, and with the one from the metadata", jaasUser)
	stored := randomCredential(r, jaasUser, scramSHA256)
	expectLogin(r, &credential{user: jaasUser, kind: scramSHA256, password: jaasPassword}, false, false)
	r.Expect(upsert(r, stored))
	expectLogin(r, stored, false, true)
}

// nodeJAAS checks that no change of the nodes' user is acknowledged, since none would take effect.
func nodeJAAS(r *scenario.Run) {
	r.Step("the password of %s is stored, changed and deleted", nodeUser)
	r.Expect(upsert(r, randomCredential(r, nodeUser, scramSHA256).withPassword(nodePassword)))
	deletion := &protocol.AlterUserScramCredentialsRequest{Deletions: []protocol.ScramCredentialDeletion{{Name: nodeUser, Mechanism: scramSHA256}}}
	for _, response := range []protocol.Message{
		upsert(r, randomCredential(r, nodeUser, scramSHA256)), scenario.CallController[protocol.Message](r, deletion, scenario.Latest),
	} {
		if code := scenario.Code(response); code != protocol.ErrUnacceptableCredential {
			r.Misidentified("altering %s got %v, but its configured password remains valid", nodeUser, code)
		}
	}
}

// replacedPassword changes a password for one SCRAM mechanism. PLAIN must not accept the old one.
func replacedPassword(r *scenario.Run) {
	r.Step("bob's password is replaced for SCRAM-SHA-256 only")
	old := randomCredential(r, "bob", scramSHA512).withPassword("first")
	r.Expect(upsert(r, old, randomCredential(r, "bob", scramSHA256).withPassword("first")))
	expectLogin(r, old, true, true)
	r.Expect(upsert(r, randomCredential(r, "bob", scramSHA256)))
	expectLogin(r, old, true, false)
}

func upsert(r *scenario.Run, credentials ...*credential) protocol.Message {
	request := &protocol.AlterUserScramCredentialsRequest{Upsertions: mapSlice(credentials, (*credential).upsertion)}
	return scenario.CallController[protocol.Message](r, request, scenario.Latest)
}

func expectLogin(r *scenario.Run, c *credential, isPlain, want bool) {
	if got := dialSASL(r, scenario.Pick(r, r.Serving()...)).authenticate(c, isPlain); got != want {
		r.Misidentified("authentication of %s succeeded: got %t, want %t", c.user, got, want)
	}
}
