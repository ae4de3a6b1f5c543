package security_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/security"
	_ "barnabas/fuzz/seeded"
)

func topicACL(permission security.Permission, user string, o security.Operation, pattern security.Pattern, name string) security.ACL {
	return security.ACL{
		Resource: security.ResourceTopic, Pattern: pattern, Name: name, Principal: security.User(user), Host: "*", Operation: o, Permission: permission,
	}
}

// One example for each rule of Kafka's StandardAuthorizer.
func TestRulesDecideAsKafkas(t *testing.T) {
	const literal, prefixed = security.PatternLiteral, security.PatternPrefixed
	allow := func(o security.Operation, pattern security.Pattern, name string) security.ACL {
		return topicACL(security.Allow, "a", o, pattern, name)
	}
	deny := func(o security.Operation, pattern security.Pattern, name string) security.ACL {
		return topicACL(security.Deny, "a", o, pattern, name)
	}
	at := func(a security.ACL, host string) security.ACL { a.Host = host; return a }
	everybody := func(a security.ACL) security.ACL { a.Principal = security.User("*"); return a }
	for _, c := range []struct {
		about string
		rules []security.ACL
		o     security.Operation
		name  string
		host  string
		want  bool
	}{
		{"no rule", nil, security.OperationRead, "orders", "", false},
		{"a rule for it", []security.ACL{allow(security.OperationRead, literal, "orders")}, security.OperationRead, "orders", "", true},
		{"a rule for another operation", []security.ACL{allow(security.OperationRead, literal, "orders")}, security.OperationWrite, "orders", "", false},
		{"all operations", []security.ACL{allow(security.OperationAll, literal, "orders")}, security.OperationWrite, "orders", "", true},
		{"reading implies describing", []security.ACL{allow(security.OperationRead, literal, "orders")}, security.OperationDescribe, "orders", "", true},
		{"altering settings implies seeing them", []security.ACL{allow(security.OperationAlterConfigs, literal, "orders")}, security.OperationDescribeConfigs, "orders", "", true},
		{"altering implies not seeing settings", []security.ACL{allow(security.OperationAlter, literal, "orders")}, security.OperationDescribeConfigs, "orders", "", false},
		{
			"denying implies nothing",
			[]security.ACL{allow(security.OperationDescribe, literal, "orders"), deny(security.OperationRead, literal, "orders")},
			security.OperationDescribe, "orders", "", true,
		},
		{"a prefix", []security.ACL{allow(security.OperationRead, prefixed, "ord")}, security.OperationRead, "orders", "", true},
		{"a whole name as prefix", []security.ACL{allow(security.OperationRead, prefixed, "orders")}, security.OperationRead, "orders", "", true},
		{"a beginning that is no prefix", []security.ACL{allow(security.OperationRead, literal, "ord")}, security.OperationRead, "orders", "", false},
		{"all names", []security.ACL{allow(security.OperationRead, literal, "*")}, security.OperationRead, "orders", "", true},
		{"* as a prefix is a letter", []security.ACL{allow(security.OperationRead, prefixed, "*")}, security.OperationRead, "orders", "", false},
		{
			"a general rule that denies wins",
			[]security.ACL{allow(security.OperationRead, literal, "orders"), deny(security.OperationAll, literal, "*")},
			security.OperationRead, "orders", "", false,
		},
		{
			"a prefix that denies wins",
			[]security.ACL{allow(security.OperationRead, literal, "orders"), deny(security.OperationRead, prefixed, "o")},
			security.OperationRead, "orders", "", false,
		},
		{"everybody", []security.ACL{everybody(allow(security.OperationRead, literal, "orders"))}, security.OperationRead, "orders", "", true},
		{
			"everybody is denied",
			[]security.ACL{allow(security.OperationRead, literal, "orders"), everybody(deny(security.OperationRead, literal, "orders"))},
			security.OperationRead, "orders", "", false,
		},
		{"another host", []security.ACL{at(allow(security.OperationRead, literal, "orders"), "10.0.0.1")}, security.OperationRead, "orders", "10.0.0.2", false},
		{"an address in Java's words", []security.ACL{at(allow(security.OperationRead, literal, "orders"), "0:0:0:0:0:0:0:1")}, security.OperationRead, "orders", "::1", true},
		{
			"an address of version 4 within one of version 6",
			[]security.ACL{at(allow(security.OperationRead, literal, "orders"), "10.0.0.1")},
			security.OperationRead, "orders", "::ffff:10.0.0.1", true,
		},
	} {
		var rules security.Rules
		for _, r := range c.rules {
			rules.Add(r)
		}
		a, who := security.Authorizer{SuperUsers: []security.Principal{security.User("root")}}, security.Client{Principal: security.User("a"), Host: c.host}
		if got := a.Authorize(&rules, &who, c.o, security.ResourceTopic, c.name); got.Allowed != c.want {
			t.Errorf("%s: %+v, want %t", c.about, got, c.want)
		}
		who.Principal = security.User("root")
		if !a.Authorize(&rules, &who, c.o, security.ResourceTopic, c.name).Allowed {
			t.Errorf("%s: a super user was denied", c.about)
		}
	}
}

// With AllowIfNoACL, a resource is open until it has an ACL for any principal.
func TestTheFirstRuleShutsOutAllOthers(t *testing.T) {
	a, who := security.Authorizer{AllowIfNoACL: true}, security.Client{Principal: security.User("a")}
	var rules security.Rules
	may := func() bool {
		return a.Authorize(&rules, &who, security.OperationRead, security.ResourceTopic, "orders").Allowed
	}
	rules.Add(topicACL(security.Allow, "b", security.OperationRead, security.PatternLiteral, "others"))
	if !may() {
		t.Error("an ACL for another topic applies")
	}
	first := topicACL(security.Allow, "b", security.OperationWrite, security.PatternPrefixed, "or")
	if rules.Add(first); may() {
		t.Error("the first ACL has no effect")
	}
	if rules.Remove(first); !may() {
		t.Error("a removed ACL still applies")
	}
}

// referenceAuthorize decides by scanning all ACLs.
func referenceAuthorize(rules []security.ACL, isOpen bool, who security.Client, o security.Operation, name string) bool {
	named, allowed := false, false
	for _, r := range rules {
		if r.Pattern == security.PatternPrefixed && !strings.HasPrefix(name, r.Name) || r.Pattern == security.PatternLiteral && r.Name != name && r.Name != "*" {
			continue
		}
		named = true
		if r.Principal != who.Principal && r.Principal.Name != "*" || r.Host != "*" && r.Host != who.Host {
			continue
		}
		is := r.Operation == o || r.Operation == security.OperationAll
		if r.Permission == security.Deny && is {
			return false
		}
		implied := o == security.OperationDescribe && (r.Operation == security.OperationRead || r.Operation == security.OperationWrite)
		allowed = allowed || r.Permission == security.Allow && (is || implied)
	}
	return allowed || !named && isOpen
}

// The index agrees with a scan of all ACLs after any additions and removals.
func TestTheIndexMissesNoRule(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		user, name := rapid.SampledFrom([]string{"a", "b", "*"}), rapid.SampledFrom([]string{"*", "o", "or", "orders", "x", "ox"})
		o := rapid.SampledFrom([]security.Operation{security.OperationRead, security.OperationWrite, security.OperationDescribe, security.OperationAll})
		var index security.Rules
		var all []security.ACL
		for range rapid.IntRange(0, 12).Draw(t, "changes") {
			if len(all) > 0 && rapid.Bool().Draw(t, "remove") {
				i := rapid.IntRange(0, len(all)-1).Draw(t, "which")
				index.Remove(all[i])
				all = append(all[:i], all[i+1:]...)
				continue
			}
			r := topicACL(security.Permission(rapid.IntRange(2, 3).Draw(t, "permission")), user.Draw(t, "user"), o.Draw(t, "operation"),
				security.Pattern(rapid.IntRange(3, 4).Draw(t, "pattern")), name.Draw(t, "name"))
			r.Host = rapid.SampledFrom([]string{"*", "10.0.0.1"}).Draw(t, "host")
			index.Add(r)
			all = append(all, r)
		}
		if index.Len() != len(all) {
			t.Fatalf("%d rules, want %d", index.Len(), len(all))
		}
		a := security.Authorizer{AllowIfNoACL: rapid.Bool().Draw(t, "open")}
		for _, who := range []security.Client{{Principal: security.User("a"), Host: "10.0.0.1"}, {Principal: security.User("b"), Host: "10.0.0.2"}} {
			for _, topic := range []string{"o", "or", "orders", "ox", "y"} {
				for _, o := range []security.Operation{security.OperationRead, security.OperationWrite, security.OperationDescribe} {
					if got, want := a.Authorize(&index, &who, o, security.ResourceTopic, topic).Allowed, referenceAuthorize(all, a.AllowIfNoACL, who, o, topic); got != want {
						t.Fatal(fmt.Sprintf("%v %s %s: %t, want %t, by %v", who, o, topic, got, want, all))
					}
				}
			}
		}
	})
}

// Authorization by resource type succeeds if some Allow is not fully covered by a Deny.
func TestWritePermissionOnAnyTopic(t *testing.T) {
	const literal, prefixed = security.PatternLiteral, security.PatternPrefixed
	write := func(permission security.Permission, pattern security.Pattern, name string) security.ACL {
		return topicACL(permission, "a", security.OperationWrite, pattern, name)
	}
	for i, c := range []struct {
		rules []security.ACL
		want  bool
	}{
		{nil, false},
		{[]security.ACL{write(security.Allow, literal, "orders")}, true},
		{[]security.ACL{write(security.Allow, literal, "orders"), write(security.Deny, literal, "orders")}, false},
		{[]security.ACL{write(security.Allow, literal, "orders"), write(security.Deny, prefixed, "ord")}, false},
		{[]security.ACL{write(security.Allow, prefixed, "orders"), write(security.Deny, literal, "orders")}, true},
		{[]security.ACL{write(security.Allow, prefixed, "orders"), write(security.Deny, prefixed, "o")}, false},
		{[]security.ACL{write(security.Allow, literal, "*"), write(security.Deny, prefixed, "o")}, true},
		{[]security.ACL{write(security.Allow, literal, "orders"), write(security.Deny, literal, "*")}, false},
		{[]security.ACL{topicACL(security.Allow, "a", security.OperationRead, literal, "orders")}, false},
	} {
		var rules security.Rules
		for _, r := range c.rules {
			rules.Add(r)
		}
		a, who := security.Authorizer{}, security.Client{Principal: security.User("a")}
		if got := a.AuthorizeByResourceType(&rules, &who, security.OperationWrite, security.ResourceTopic); got != c.want {
			t.Errorf("case %d: %t, want %t", i, got, c.want)
		}
	}
}

func TestDenyWithAnAddressRange(t *testing.T) {
	for _, c := range []struct {
		rule, host string
		isDenied   bool
	}{
		{"127.0.0.0/8", "127.1.2.3", true},
		{"127.0.0.1/8", "::ffff:127.1.2.3", true},
		{"127.0.0.0/8", "128.0.0.1", false},
		{"::ffff:10.0.0.0/104", "10.0.0.1", true},
		{"fe80::/10", "fe80::1%eth0", true},
		{"fe80::/10", "10.0.0.1", false},
	} {
		var rules security.Rules
		acl := security.ACL{
			Resource: security.ResourceTopic, Pattern: security.PatternLiteral, Name: "t", Principal: security.User("a"),
			Host: "*", Operation: security.OperationRead, Permission: security.Allow,
		}
		rules.Add(acl)
		acl.Host, acl.Permission = c.rule, security.Deny
		rules.Add(acl)
		who := security.Client{Principal: acl.Principal, Host: c.host}
		if got := new(security.Authorizer).Authorize(&rules, &who, acl.Operation, acl.Resource, acl.Name); got.Allowed == c.isDenied {
			t.Errorf("%+v: allowed is %t", c, got.Allowed)
		}
	}
}
