package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/core/security"
)

const aclExplainHelp = aclWords + `
It says whether the principal may do that, and which ACL or setting decides. If nothing allows it, it names the command that would.

  barnabas acl explain billing write orders

Exit codes: 0 allowed, 1 refused, or could not be asked, 2 wrong usage.
`

func prepareACLExplain(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas acl explain"
	var f clusterFlags
	var about aclFlags
	f.declareBrokers(p, flags)
	about.declare(flags)
	return func() int {
		questions, err := about.rulesOf(flags.Args(), security.Allow)
		for _, q := range questions {
			if q.Pattern == security.PatternPrefixed || q.Name == security.Wildcard || q.Operation == security.OperationAll {
				err = errors.Join(err, usagef("ask about one thing and one operation, not about several at once"))
				break
			}
		}
		return f.withCluster(path, err, func(s *session) int {
			all, err := s.findACLs(allACLs())
			if err != nil {
				return p.failed(path, err)
			}
			a, err := s.authorizer()
			if err != nil {
				return p.failed(path, err)
			}
			var rules security.Rules
			for _, rule := range all {
				rules.Add(rule)
			}
			code := exitDone
			for _, q := range questions {
				v := a.Decide(&rules, &security.Client{Principal: q.Principal, Host: q.Host}, q.Operation, q.Resource, q.Name)
				if !v.Allowed {
					code = exitFailed
				}
				if shown := p.print(explained(&q, &v)); shown != exitDone {
					return shown
				}
			}
			return code
		})
	}
}

// explained says in a line what decides.
func explained(q *security.ACL, v *security.Verdict) string {
	word := "refused"
	if v.Allowed {
		word = "allowed"
	}
	switch {
	case v.Why == security.ByRule:
		return fmt.Sprintf("%s: %s\n", word, sentence([]security.ACL{v.Rule}))
	case v.Why == security.BySuper:
		return fmt.Sprintf("%s: %s is among the brokers' super.users, who may do everything\n", word, plainWord(q.Principal.String()))
	case v.Allowed:
		return fmt.Sprintf("%s: there is no ACL for %s, and the brokers have allow.everyone.if.no.acl.found=true\n", word, thing(q))
	}
	return fmt.Sprintf("%s: nothing allows it; barnabas acl allow %s\n", word, commandFor(q))
}

// commandFor returns the words of the command that would allow it.
func commandFor(q *security.ACL) string {
	what := strings.ToLower(q.Operation.String())
	switch {
	case q.Resource == security.ResourceTopic && q.Operation == security.OperationWrite:
		what = "produce"
	case q.Operation == security.OperationRead:
		what = "consume"
	}
	text := quoted(q.Principal.Name) + " " + what
	switch q.Resource {
	case security.ResourceTopic:
		text += " " + quoted(q.Name)
	case security.ResourceGroup:
		text += " --group " + quoted(q.Name)
	case security.ResourceTransactionalID:
		text += " --transactional-id " + quoted(q.Name)
	case security.ResourceCluster:
		text += " --cluster"
	}
	return text
}
