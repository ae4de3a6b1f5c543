package migrate

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/quota"
	"barnabas/core/security"
)

const checkHelp = `Reads the feature levels, configs, SASL mechanisms, ACLs, quotas, users and
groups of a running Apache Kafka cluster, and changes nothing. It sees only what the user may
describe. Of a topic with retention.bytes, it also reads a sample, to predict the size of the copy.

An error is something in use that Barnabas lacks. A warning is a config that has no effect here, or
something that MirrorMaker 2 does not copy. Dedicated controllers are not read: check their files
with barnabas config show --config.

--output json prints one object per finding, with all names, and then the summary.

Exit codes: 0 no errors, 1 something could not be read, 2 usage error, 6 errors were found.
`

// checker finds what the source uses and Barnabas lacks.
type checker struct {
	cluster cluster
	report
	defaults *config.Settings
	metadata kadm.Metadata
	groups   kadm.ListedGroups
	versions *kmsg.ApiVersionsResponse

	hasTokenKey bool // a broker has delegation.token.secret.key
}

func prepareCheck(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas migrate check"
	return client.PrepareWithSession(p, path, flags, func(s *client.Session, f *client.ClusterFlags) int {
		c := &checker{cluster: cluster{s, "source"}, defaults: config.Defaults()}
		if err := c.load(); err != nil {
			return p.Fail(path, err)
		}
		c.checkFeatures(c.versions.FinalizedFeatures)
		progress := p.NewProgress("")
		var failure error
		for _, step := range []struct {
			subject string
			run     func() error
		}{
			{"broker configs", c.checkBrokers},
			{"topic configs", c.checkTopics},
			{"groups", c.checkGroups},
			{"client metrics subscriptions", c.checkClientMetrics},
			{"ACLs", c.checkACLs},
			{"quotas", c.checkQuotas},
			{"SCRAM users", c.checkUsers},
			{"delegation tokens", c.checkTokens},
			{"transactions", c.checkTransactions},
		} {
			progress.Show("reading the " + step.subject)
			if err := step.run(); s.Ctx.Err() != nil {
				failure = errInterrupted
				break
			} else if err != nil {
				failure = errors.Join(failure, c.cluster.explain("read the "+step.subject, err))
			}
		}
		progress.Clear()
		brokers, topics, groups := len(c.metadata.Brokers), len(c.metadata.Topics), len(c.groups)
		return c.print(p, path, f.JSON(), summary{
			Text: fmt.Sprintf("checked %s, %s and %s",
				cli.Pluralize(brokers, "broker"), cli.Pluralize(topics, "topic"), cli.Pluralize(groups, "group")),
			Counts: map[string]int64{"brokers": int64(brokers), "topics": int64(topics), "groups": int64(groups)},
		}, failure)
	})
}

func (c *checker) load() (err error) {
	if c.metadata, err = c.cluster.session.Admin.Metadata(c.cluster.session.Ctx); err != nil {
		return c.cluster.explain("list the topics", err)
	}
	c.metadata.Topics.FilterInternal()
	if c.groups, err = c.cluster.session.Admin.ListGroups(c.cluster.session.Ctx); err != nil {
		return c.cluster.explain("list the groups", err)
	}
	request := kmsg.NewPtrApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "barnabas", "1"
	if c.versions, err = request.RequestWith(c.cluster.session.Ctx, c.cluster.session.Client); err == nil {
		err = kerr.ErrorForCode(c.versions.ErrorCode)
	}
	return c.cluster.explain("read the feature levels", err)
}

// supports reports whether the source serves a request in at least this version.
func (c *checker) supports(key kmsg.Key, version int16) bool {
	for _, api := range c.versions.ApiKeys {
		if api.ApiKey == key.Int16() {
			return api.MaxVersion >= version
		}
	}
	return false
}

// checkFeatures only warns, because Kafka enables features by default. Their use shows in configs.
func (c *checker) checkFeatures(features []kmsg.ApiVersionsResponseFinalizedFeature) {
	for _, f := range features {
		if err := metadata.CheckFeatureLevel(f.Name, f.MaxVersionLevel); err != nil {
			c.warnf("feature", f.Name, "%v", err)
		}
	}
}

func (c *checker) checkGroups() error {
	const notCopied = "MirrorMaker does not copy the offsets of %s groups: set them with barnabas group reset %s"
	for name, g := range c.groups {
		switch g.ProtocolType {
		case shareProtocol:
			c.warnf("group", name, notCopied, "share", "--share --topic")
		case streamsProtocol:
			c.warnf("group", name, notCopied, "streams", "--topic")
		}
	}
	return c.checkGroupConfigs()
}

func (c *checker) checkACLs() error {
	all, err := c.cluster.listACLs()
	for a := range all {
		c.checkACL(a)
	}
	return errors.Unwrap(err) // the caller names the request
}

func (c *checker) checkACL(a acl) {
	switch {
	case strings.Contains(a.host, "/") && !security.IsAddressRange(a.host):
		c.errorf("acl", a.principal, "%v: the host is not a valid address range", a)
	case a.resource > kmsg.ACLResourceTypeUser || a.operation > kmsg.ACLOperationDescribeTokens:
		c.errorf("acl", a.principal, "%v: this resource type or operation is not supported", a)
	default:
		c.warnf("acl", a.principal, "MirrorMaker does not copy all ACLs: create them with barnabas acl")
	}
}

func (c *checker) checkQuotas() error {
	if !c.supports(kmsg.DescribeClientQuotas, 0) {
		return nil
	}
	// Kafka lists IP quotas only for a filter of their own.
	for _, filter := range [][]kmsg.DescribeClientQuotasRequestComponent{
		nil, {{EntityType: metadata.QuotaIP, MatchType: kmsg.QuotasMatchTypeAny}},
	} {
		request := kmsg.NewPtrDescribeClientQuotasRequest()
		request.Components = filter
		response, err := request.RequestWith(c.cluster.session.Ctx, c.cluster.session.Client)
		if err == nil {
			err = kerr.ErrorForCode(response.ErrorCode)
		}
		if err != nil {
			return err
		}
		for _, entry := range response.Entries {
			c.checkQuota(entry)
		}
	}
	return nil
}

func (c *checker) checkQuota(entry kmsg.DescribeClientQuotasResponseEntry) {
	var parts []string
	isClient := true
	for _, e := range entry.Entity {
		name := "<default>"
		if e.Name != nil {
			name = *e.Name
		}
		parts = append(parts, e.Type+"="+name)
		isClient = isClient && (e.Type == metadata.QuotaUser || e.Type == metadata.QuotaClientID)
	}
	for _, v := range entry.Values {
		if _, isKnown := quota.KindOf(v.Key); isKnown && isClient || v.Key == metadata.QuotaConnectionRate && v.Value >= 1 {
			c.warnf("quota", strings.Join(parts, ","), "MirrorMaker does not copy quotas: set them with barnabas quota set")
		} else {
			c.errorf("quota", strings.Join(parts, ","), "%s is not enforced here", v.Key)
		}
	}
}

func (c *checker) checkUsers() error {
	if !c.supports(kmsg.DescribeUserSCRAMCredentials, 0) {
		return nil
	}
	users, err := c.cluster.session.ListUsers()
	for _, u := range users {
		c.warnf("user", u.User, "SCRAM credentials cannot be copied: create them with barnabas user")
	}
	return err
}

func (c *checker) checkTokens() error {
	if !c.supports(kmsg.DescribeDelegationToken, 0) {
		return nil
	}
	tokens, err := c.cluster.session.Admin.DescribeDelegationTokens(c.cluster.session.Ctx)
	for _, t := range tokens {
		c.warnf("user", t.Owner.Name, "delegation tokens cannot be copied: create new ones on the target")
	}
	if errors.Is(err, kerr.DelegationTokenAuthDisabled) {
		return nil
	}
	if errors.Is(err, kerr.DelegationTokenRequestNotAllowed) { // the connection is not authenticated
		if c.hasTokenKey {
			c.warnf("cluster", c.metadata.Cluster,
				"delegation tokens are enabled and cannot be copied; listing them needs SASL or mutual TLS")
		}
		return nil
	}
	return err
}

func (c *checker) checkTransactions() error {
	if !c.supports(kmsg.ListTransactions, 0) {
		return nil
	}
	all, err := c.cluster.session.Admin.ListTransactions(c.cluster.session.Ctx)
	for id := range all {
		c.warnf("transaction", id, "MirrorMaker copies aborted records unless its consumer has isolation.level=read_committed")
	}
	return err
}
