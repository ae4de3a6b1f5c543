package security

import (
	"testing"

	"barnabas/core/assert"
)

func TestAuditFindsACLsThatLookupsMiss(t *testing.T) {
	var r Rules
	all := []ACL{{Pattern: PatternPrefixed, Name: "ab"}, {Pattern: PatternPrefixed, Name: "cd"}, {Name: "ab"}}
	for _, rule := range all {
		r.Add(rule)
	}
	r.Remove(all[1])
	all = []ACL{all[0], all[2]}
	found := func() int {
		a := assert.Audit{}
		r.Audit(&a, all)
		return len(a.Found)
	}
	if found() > 0 {
		t.Error("the audit reports a problem in a consistent index")
	}
	r.prefixLengths[all[0].Resource].Delete(2)
	if found() != 1 {
		t.Error("the audit misses a prefix that is not indexed")
	}
}
