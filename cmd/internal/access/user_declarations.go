package access

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/security"
)

// declarationsTopic is a compacted topic with a key for each user and ACL that "user apply" has
// declared. It is in the cluster and not in the deployment tool, so that a rollback, a failed run or a
// restore cannot make the two disagree.
const declarationsTopic = "_barnabas_declared_access"

// maxDeclarationBytes exceeds the three strings of an ACL, even if each byte is escaped.
const maxDeclarationBytes = 1 << 20

// declaration is a user, or else an ACL that allows, with the numbers of Kafka's protocol. Its JSON is
// the stored key.
type declaration struct {
	User string `json:"user,omitempty"`

	Principal string `json:"principal,omitempty"`
	Host      string `json:"host,omitempty"`
	Operation int8   `json:"operation,omitempty"`
	Resource  int8   `json:"resource,omitempty"`
	Pattern   int8   `json:"pattern,omitempty"`
	Name      string `json:"name,omitempty"`
}

func declareACL(rule security.ACL) declaration {
	return declaration{
		Principal: rule.Principal.String(), Host: rule.Host, Operation: int8(rule.Operation),
		Resource: int8(rule.Resource), Pattern: int8(rule.Pattern), Name: rule.Name,
	}
}

func (d declaration) rule() security.ACL {
	return security.ACL{
		Principal: security.PrincipalOf(d.Principal), Host: d.Host, Operation: security.Operation(d.Operation),
		Resource: security.Resource(d.Resource), Pattern: security.Pattern(d.Pattern), Name: d.Name, Permission: security.Allow,
	}
}

func (d declaration) String() string {
	if d.User != "" {
		return "user " + cli.SafeName(d.User)
	}
	return formatRule(d.rule())
}

// declarationsACLs keep a user with access to all topics from forging or deleting declarations.
func declarationsACLs() (rules []security.ACL) {
	for _, o := range []security.Operation{
		security.OperationWrite, security.OperationDelete, security.OperationAlter, security.OperationAlterConfigs,
	} {
		rules = append(rules, security.ACL{
			Principal: security.User(security.Wildcard), Host: security.Wildcard, Operation: o, Permission: security.Deny,
			Resource: security.ResourceTopic, Pattern: security.PatternLiteral, Name: declarationsTopic,
		})
	}
	return rules
}

// createDeclarationsTopic calls CreateTopics or its dry run, and reports whether the topic existed.
// The controller decides that, whereas a broker's metadata may be stale.
func createDeclarationsTopic(s *client.Session, isDryRun bool) (existed bool, err error) {
	create := s.Admin.CreateTopics
	if isDryRun {
		create = s.Admin.ValidateCreateTopics
	}
	responses, err := create(s.Ctx, 1, -1, map[string]*string{"cleanup.policy": kadm.StringPtr("compact")}, declarationsTopic)
	if err != nil {
		return false, client.BrokerError(err, "")
	}
	response := responses[declarationsTopic]
	if response.Err == nil || errors.Is(response.Err, kerr.TopicAlreadyExists) {
		return response.Err != nil, nil
	}
	return false, client.TopicError(declarationsTopic, response.Err, response.ErrMessage)
}

// readDeclarations returns the stored declarations.
func readDeclarations(s *client.Session) (all []declaration, err error) {
	if exists, err := createDeclarationsTopic(s, true); err != nil || !exists {
		return nil, err
	}
	selection := client.Selection{ReadCommitted: true}
	ranges, err := selection.ListRanges(s, map[string][]int32{declarationsTopic: {0}}, func(string, ...any) {})
	if err != nil {
		return nil, err
	}
	keys := map[string]bool{}
	err = s.ScanCommitted(declarationsTopic, 0, ranges[declarationsTopic][0], func(r *batches.Record) {
		field, _ := r.Field(maxDeclarationBytes)
		key := string(field)
		if value, _ := r.Field(0); value == nil {
			delete(keys, key)
		} else {
			keys[key] = true
		}
	})
	if err != nil {
		return nil, fmt.Errorf("topic %s: %w", declarationsTopic, err)
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		var d declaration
		if json.Unmarshal([]byte(key), &d) != nil || string(d.key()) != key || (d.User == "") == (d.Principal == "") {
			return nil, fmt.Errorf("topic %s has the unknown key %.200q; write a tombstone for it", declarationsTopic, key)
		}
		all = append(all, d)
	}
	return all, nil
}

func (d declaration) key() []byte {
	key, _ := json.Marshal(d) // strings and numbers cannot fail
	return key
}

func storeDeclarations(s *client.Session, all []declaration) error {
	if len(all) == 0 {
		return nil
	}
	if _, err := createDeclarationsTopic(s, false); err != nil {
		return err
	}
	return produceDeclarations(s, all, []byte("declared"))
}

func eraseDeclarations(s *client.Session, all []declaration) error {
	return produceDeclarations(s, all, nil)
}

func produceDeclarations(s *client.Session, all []declaration, value []byte) error {
	var records []*kgo.Record
	for _, d := range all {
		records = append(records, &kgo.Record{Topic: declarationsTopic, Key: d.key(), Value: value})
	}
	ctx, cancel := context.WithTimeout(s.Ctx, client.RetryTimeout)
	defer cancel()
	if err := s.ProduceSync(ctx, records...).FirstErr(); err != nil {
		return change.UnknownOutcomeError{Cause: client.TopicError(declarationsTopic, err, "")}
	}
	return nil
}
