package migrate

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
)

// compareAccess checks that the target allows what the source allows, and that the source hides no
// topic. It hides no group from a user that may list the ACLs.
func (v *verifier) compareAccess(isTopic func(string) bool) error {
	source, err := v.source.listACLs()
	if err != nil {
		return err
	}
	target, err := v.target.listACLs()
	if err != nil {
		return err
	}
	v.aclCount = len(source)
	if target != nil {
		err = v.compareACLs(source, target)
	} else if source != nil {
		v.errorf("cluster", "target", "the source enforces ACLs, but the target has no authorizer.class.name")
	}
	if err != nil || source == nil {
		return err
	}
	return v.findHiddenTopics(source, isTopic)
}

func (v *verifier) compareACLs(source, target map[acl]bool) error {
	for a := range source {
		if !target[a] {
			v.add(finding{levelError, "acl", "missing on the target: " + a.String(), kindACLs}, a.principal)
		}
	}
	hasMore := false
	for a := range target {
		switch {
		case source[a]:
		case a.permission == kmsg.ACLPermissionTypeAllow:
			hasMore = true
			v.warnf("acl", a.principal, "only on the target: %v", a)
		default:
			v.add(finding{levelError, "acl", "only on the target: " + a.String(), kindACLs}, a.principal)
		}
	}
	from, err := v.source.allowsEveryone(source)
	if err != nil || from == "false" {
		return err
	}
	to, err := v.target.allowsEveryone(target)
	if err == nil && (to != "true" || hasMore) { // a resource's first ACL denies all other principals
		const message = "may deny clients that need no ACL on the source, which has no authorizer or may have " + allowEveryoneConfig
		v.add(finding{levelInconclusive, "cluster", message, kindACLs}, "target")
	}
	return err
}

const allowEveryoneConfig = "allow.everyone.if.no.acl.found"

// allowsEveryone returns whether resources without ACLs are open: "true", "false", or "" if the
// cluster does not reveal it. Kafka lists the config only if it is set, and hides its value.
func (c cluster) allowsEveryone(acls map[acl]bool) (string, error) {
	if acls == nil {
		return "true", nil
	}
	metadata, err := c.session.Admin.BrokerMetadata(c.session.Ctx)
	if err != nil || len(metadata.Brokers) == 0 {
		return "", c.explain("list the brokers", err)
	}
	value, broker := "false", strconv.Itoa(int(metadata.Brokers[0].NodeID))
	err = c.describeConfigs(kmsg.ConfigResourceTypeBroker, []string{broker}, func(_ string, all []configEntry) {
		if e, found := findConfig(all, allowEveryoneConfig); found {
			value = strings.ToLower(client.StringOrEmpty(e.Value))
		}
	})
	if !errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return value, c.explain("read the broker configs", err)
	}
	// The user may not read the config. An open cluster would let it describe a topic without ACLs.
	for a := range acls {
		if a.resource == kmsg.ACLResourceTypeTopic && a.name == "*" { // there is no such topic
			return "false", nil
		}
	}
	denied, err := c.deniedTopics([]string{unusedSuffix})
	if len(denied) > 0 {
		return "false", err
	}
	return "", err
}

// unusedSuffix completes a prefix to a name that stands for all topics with that prefix.
const unusedSuffix = "0barnabas-migrate-probe"

// findHiddenTopics reports the selected names that the user may not describe. A topic's ACLs depend
// only on the names and prefixes that match it, so one probe for each of those covers all topics.
func (v *verifier) findHiddenTopics(acls map[acl]bool, isSelected func(string) bool) error {
	probes, prefixes := literalsOf(v.topics.include)
	for _, prefix := range prefixes {
		probes = append(probes, prefix+unusedSuffix)
	}
	for a := range acls {
		mayBeSelected := slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(a.name, prefix) })
		switch {
		case a.resource != kmsg.ACLResourceTypeTopic || a.name == "*" || !mayBeSelected:
		case a.pattern == kmsg.ACLResourcePatternTypePrefixed:
			probes = append(probes, a.name+unusedSuffix)
		case isSelected(a.name):
			probes = append(probes, a.name)
		}
	}
	isKept, _ := nameFilter{".*", v.topics.exclude}.compile("topics") // the flag has been validated
	denied, err := v.source.deniedTopics(slices.Compact(slices.Sorted(slices.Values(probes))))
	for _, name := range denied {
		if isKept(name) {
			const message = "may exist on the source, but the user lacks the Describe permission"
			v.add(finding{levelInconclusive, "topic", message, kindHidden}, strings.Replace(name, unusedSuffix, "*", 1))
		}
	}
	return err
}

// alternativesOf splits a pattern at its bars, unless one of them might be nested or escaped.
func alternativesOf(pattern string) []string {
	if strings.ContainsAny(strings.ReplaceAll(pattern, `\.`, ""), `([\`) {
		return []string{pattern}
	}
	return strings.Split(pattern, "|")
}

// literalsOf returns names and prefixes that together cover all matches of a valid pattern.
func literalsOf(pattern string) (names, prefixes []string) {
	for _, alternative := range alternativesOf(pattern) {
		if literal, isWhole := regexp.MustCompile(alternative).LiteralPrefix(); isWhole {
			names = append(names, literal)
		} else {
			prefixes = append(prefixes, literal)
		}
	}
	return names, prefixes
}

// deniedTopics returns the names that the user may not describe, whether or not they exist.
func (c cluster) deniedTopics(names []string) (denied []string, err error) {
	for chunk := range slices.Chunk(names, resourcesPerRequest) {
		request := kmsg.NewPtrMetadataRequest()
		request.AllowAutoTopicCreation = false
		for _, name := range chunk {
			request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
		response, err := request.RequestWith(c.session.Ctx, c.session.Client)
		if err != nil {
			return nil, c.explain("look for hidden topics", err)
		}
		for _, t := range response.Topics {
			if t.ErrorCode == kerr.TopicAuthorizationFailed.Code {
				denied = append(denied, client.StringOrEmpty(t.Topic))
			}
		}
	}
	return denied, nil
}
