package access

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/config"
	"barnabas/core/security"
)

const (
	// policyLifetime is how long a change of ACLs may take to apply.
	policyLifetime = 2 * time.Second
	timeout        = 10 * time.Second
)

// policy is the cluster's authorizer at one time.
type policy struct {
	rules      *security.Rules // nil if ACLs are not enforced
	authorizer security.Authorizer
	expires    time.Time
}

func (g *Guard) currentPolicy(ctx context.Context) (*policy, error) {
	if p := g.policy.Load(); p != nil && time.Now().Before(p.expires) {
		return p, nil
	}
	release, err := acquire(ctx, g.refreshing)
	if err != nil {
		return nil, err
	}
	defer release()
	if p := g.policy.Load(); p != nil && time.Now().Before(p.expires) {
		return p, nil
	}
	p := new(policy)
	if p.rules, err = describeACLs(ctx, g.client); err == nil && p.rules != nil {
		err = g.readAuthorizer(ctx, p)
	}
	if err != nil {
		return nil, fmt.Errorf("read the ACLs, which needs Describe and DescribeConfigs on the cluster: %w", err)
	}
	p.expires = time.Now().Add(policyLifetime)
	g.policy.Store(p)
	return p, nil
}

func isDenied(err error) bool { return errors.Is(err, kerr.ClusterAuthorizationFailed) }

// describeACLs returns nil if the cluster has no authorizer.
func describeACLs(ctx context.Context, client *kgo.Client) (*security.Rules, error) {
	request := kmsg.NewPtrDescribeACLsRequest()
	request.ResourceType, request.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	request.Operation, request.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	response, err := request.RequestWith(ctx, client)
	if err != nil || response.ErrorCode == kerr.SecurityDisabled.Code {
		return nil, err
	}
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return nil, err
	}
	rules := new(security.Rules)
	for _, resource := range response.Resources {
		for _, entry := range resource.ACLs {
			acl := security.ACL{
				Resource: security.Resource(resource.ResourceType), Pattern: security.Pattern(resource.ResourcePatternType),
				Name: resource.ResourceName, Principal: security.PrincipalOf(entry.Principal), Host: entry.Host,
				Operation: security.Operation(entry.Operation), Permission: security.Permission(entry.PermissionType),
			}
			if (acl.Resource == security.ResourceTopic || acl.Resource == security.ResourceCluster) && !rules.Has(acl) {
				rules.Add(acl)
			}
		}
	}
	return rules, nil
}

// readAuthorizer reads a broker's authorizer configs. Apache Kafka hides their values, which errs on
// the side of denial.
func (g *Guard) readAuthorizer(ctx context.Context, p *policy) error {
	admin := kadm.NewClient(g.client)
	brokers, err := admin.ListBrokers(ctx)
	if err != nil {
		return err
	}
	var broker kadm.ResourceConfig
	err = errors.New("no broker is available")
	for i := 0; err != nil && i < len(brokers); i++ {
		attempt, cancel := context.WithTimeout(ctx, timeout/4)
		var all kadm.ResourceConfigs
		if all, err = admin.DescribeBrokerConfigs(attempt, brokers[i].NodeID); err == nil {
			broker, err = all.On(strconv.Itoa(int(brokers[i].NodeID)), func(r *kadm.ResourceConfig) error { return r.Err })
		}
		cancel()
	}
	if err != nil {
		return err
	}
	superUsers := strings.Join(g.options.SuperUsers, ";")
	for _, c := range broker.Configs {
		switch c.Key {
		case "super.users":
			superUsers += ";" + c.MaybeValue()
		case "admin.password", "admin.password.file": // Apache Kafka would list these too, but ignores them
			if c.Source == kmsg.ConfigSourceStaticBrokerConfig && isBarnabas(broker) {
				superUsers += ";" + security.User(config.Administrator).String()
			}
		case "allow.everyone.if.no.acl.found":
			p.authorizer.AllowIfNoACL = c.MaybeValue() == "true"
		case "authorizer.trial":
			if c.MaybeValue() == "true" {
				p.rules = nil
			}
		}
	}
	for user := range strings.SplitSeq(superUsers, ";") {
		if user = strings.TrimSpace(user); user != "" {
			p.authorizer.SuperUsers = append(p.authorizer.SuperUsers, security.PrincipalOf(user))
		}
	}
	return nil
}

func isBarnabas(broker kadm.ResourceConfig) bool {
	for _, c := range broker.Configs {
		if c.Key == "durability" && c.Value != nil {
			return true
		}
	}
	return false
}
