package access

import (
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// mappingCase is a rule of ssl.principal.mapping.rules, a subject that no other case's rule matches,
// and the name that Kafka derives from it.
type mappingCase struct{ rule, subject, name string }

func mappingCases() []mappingCase {
	return []mappingCase{
		{`RULE:^CN=(.*?),OU=Services.*$/$1/`, "CN=Ann,OU=Services,O=Shop", "Ann"},
		{`RULE:^CN=(.*?),OU=People,O=(.*?)$/$1@$2/L`, "CN=Bob,OU=People,O=Shop", "bob@shop"},
		{`RULE:^UID=(?<id>[a-z]+)$/${id}/U`, "UID=eve", "EVE"},
		{`RULE:^DC=a\/b,CN=(.*)$/$1\/\$10/`, "DC=a/b,CN=dan", "dan/$10"},
		{`RULE:^L=(.)(.)(.)(.)(.)(.)(.)(.)(.)(.)$/$10$11/`, "L=abcdefghij", "ja1"},
		// Java's replaceAll also replaces the empty match at the end.
		{`RULE:(ST=.*)?/<$1>/`, "ST=x", "<ST=x><>"},
	}
}

const (
	mappingRules = "ssl.principal.mapping.rules"
	defaultRule  = "DEFAULT"
)

func certificatesSetup(d *scenario.Draws) scenario.Setup {
	cases := scenario.Shuffled(d, mappingCases())
	rules := mapSlice(cases[1:], func(c mappingCase) string { return c.rule })
	if d.OneIn(2) {
		rules = append(rules, defaultRule)
	}
	return withAuthorizer(scenario.Setup{Brokers: 1}, false).With(mappingRules, strings.Join(rules, scenario.Pick(d, ",", ", ")))
}

// playCertificates learns the principal of each certificate from the one transactional ID that it may
// describe. A certificate that no rule maps must not be served.
func playCertificates(r *scenario.Run) {
	var names []string
	for _, c := range mappingCases() {
		names = append(names, c.name, c.subject)
	}
	(&aclModel{r: r}).create(mapSlice(names, func(name string) acl { return aclFor(name, allow, on(opDescribe, resourceTxnID, name)) })...)
	for _, c := range mappingCases() {
		r.Step("a client presents the subject %s to the rules %s", c.subject, r.Setting(mappingRules))
		var want, got []string
		if strings.Contains(r.Setting(mappingRules), c.rule) {
			want = []string{c.name}
		} else if strings.HasSuffix(r.Setting(mappingRules), defaultRule) {
			want = []string{c.subject}
		}
		conn := r.Connect(1, scenario.Identity{User: c.subject})
		response, err := conn.Send(&protocol.DescribeTransactionsRequest{TransactionalIds: names}, 0).Wait()
		if err == nil {
			for _, row := range response.(*protocol.DescribeTransactionsResponse).TransactionStates {
				if !isAuthorizationError(row.ErrorCode) {
					got = append(got, row.TransactionalId)
				}
			}
		}
		if !slices.Equal(got, want) || (err == nil) != (want != nil) {
			r.Misidentified("principal of %s: got %q (connection error: %v), want %q", c.subject, got, err, want)
		}
		conn.Close()
	}
}
