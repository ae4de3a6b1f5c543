package krb5

import (
	"cmp"
	"os"
	"strings"
	"testing"
)

func TestRulesMatchKafka(t *testing.T) {
	for line := range strings.Lines(string(must(os.ReadFile("testdata/rules.txt")))) {
		if line[0] == '#' {
			continue
		}
		words, user := strings.Fields(line), ""
		name, realm, _ := strings.Cut(words[1], "@")
		rules, err := parseRules(words[0], "A.TEST")
		if err == nil {
			user, err = rules.userOf(Principal{strings.Split(name, "/"), realm})
		}
		if cmp.Or(user, "-") != words[2] {
			t.Errorf("%s, %s: got %q (%v), want %s", words[0], words[1], user, err, words[2])
		}
	}
}

func TestRulesFailClosed(t *testing.T) {
	for _, text := range []string{`RULE:[1:$1]s/a(?=b)//`, `RULE:[1:$1]([a-z&&[^b]]*)`} {
		if _, err := parseRules(text, "A.TEST"); err == nil {
			t.Errorf("%s is accepted, but only Java supports it", text)
		}
	}
	rules := must(parseRules(`RULE:[1:$1@$0](.*@A.TEST.*)s/x?@.*//`, "A.TEST"))
	for _, p := range []Principal{{[]string{"ann@A.TEST"}, "B.TEST"}, {[]string{"x"}, "A.TEST"}, {nil, "A.TEST"}} {
		if user, err := rules.userOf(p); err == nil {
			t.Errorf("%s maps to %q", p, user)
		}
	}
}
