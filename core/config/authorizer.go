package config

import (
	"fmt"
	"slices"
	"strings"
)

const (
	authorizerConfig = "authorizer.class.name"
	superUsersConfig = "super.users"

	// StandardAuthorizer is the class name of Kafka's KRaft authorizer, whose behavior is built in.
	StandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

// zooKeeperAuthorizers are the authorizers of Kafka's ZooKeeper mode, whose rules are those of
// StandardAuthorizer.
var zooKeeperAuthorizers = []string{"kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer"}

func (s *Settings) hasZooKeeperAuthorizer() bool {
	return slices.Contains(zooKeeperAuthorizers, s.String(authorizerConfig)) && findPair(s.ignored, "zookeeper.connect") != nil
}

// HasAuthorizer reports whether ACLs are enforced.
func (s *Settings) HasAuthorizer() bool { return s.String(authorizerConfig) != "" }

// SuperUsers returns the principals that bypass ACLs, each as TYPE:NAME.
func (s *Settings) SuperUsers() (all []string) {
	for _, user := range strings.Split(s.String(superUsersConfig), ";") {
		if user = strings.TrimSpace(user); user != "" {
			all = append(all, user)
		}
	}
	if s.AdminPassword() != "" {
		all = append(all, "User:"+Administrator)
	}
	return all
}

// IsCertificateSuperUser reports whether the user is a super user whose name is a certificate's
// subject, as that of another node is, and whether a listener accepts certificates.
func (s *Settings) IsCertificateSuperUser(name string) bool {
	acceptsCertificates := func(l Listener) bool {
		return l.Protocol == TLS && s.ListenerValue(l.Name, "ssl.client.auth") != "none"
	}
	return strings.Contains(name, "CN=") && slices.Contains(s.SuperUsers(), "User:"+name) &&
		slices.ContainsFunc(append(s.AllListeners(), s.ControllerListener()), acceptsCertificates)
}

// checkAuthorizer rejects any other authorizer class. Ignoring it would admit the clients that it
// denies.
func (s *Settings) checkAuthorizer() error {
	if class := s.String(authorizerConfig); class != "" && class != StandardAuthorizer && !s.hasZooKeeperAuthorizer() {
		return fmt.Errorf("%s: Java classes cannot be loaded; the only supported authorizer is %s", s.describe(authorizerConfig), StandardAuthorizer)
	}
	for _, user := range s.SuperUsers() {
		if kind, name, found := strings.Cut(user, ":"); !found || kind == "" || name == "" {
			return fmt.Errorf("%s: invalid principal %q; want User:NAME, separated by semicolons", s.describe(superUsersConfig), user)
		}
	}
	return nil
}

func (s *Settings) warnZooKeeperACLs() []Warning {
	if !s.hasZooKeeperAuthorizer() {
		return nil
	}
	return []Warning{Warning(s.String(authorizerConfig) + " is replaced by the standard authorizer; " +
		"ACLs in ZooKeeper are not read, so create them again")}
}

// warnDryRun warns that authorizer.trial disables ACL enforcement.
func (s *Settings) warnDryRun() []Warning {
	if !s.Bool("authorizer.trial") {
		return nil
	}
	if !s.HasAuthorizer() {
		return []Warning{"authorizer.trial has no effect without " + authorizerConfig}
	}
	return []Warning{"authorizer.trial is set: ACLs are not enforced, and would-be denials are logged"}
}

// warnNoSuperUsers warns if there is an authorizer but no super user to manage its ACLs.
func (s *Settings) warnNoSuperUsers() []Warning {
	if !s.HasAuthorizer() || len(s.SuperUsers()) > 0 {
		return nil
	}
	return []Warning{Warning(authorizerConfig + " is set, but " + superUsersConfig + " is not: no client can create topics or ACLs unless an ACL allows it")}
}
