package config

import (
	"fmt"
	"strings"
)

const (
	authorizerConfig = "authorizer.class.name"
	superUsersConfig = "super.users"

	// StandardAuthorizer is the name of Kafka's authorizer that keeps its ACLs in the metadata. What it does is built in here.
	StandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

// HasAuthorizer says whether ACLs decide who may do what.
func (s *Settings) HasAuthorizer() bool { return s.String(authorizerConfig) != "" }

// SuperUsers returns who may do everything, each as TYPE:NAME.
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

// checkAuthorizer refuses an authorizer that is not built in: without it, the broker would be open to those whom it refuses.
func (s *Settings) checkAuthorizer() error {
	if class := s.String(authorizerConfig); class != "" && class != StandardAuthorizer {
		return fmt.Errorf("%s: there are no classes of Java here; the only authorizer is %s", s.describe(authorizerConfig), StandardAuthorizer)
	}
	for _, user := range s.SuperUsers() {
		if kind, name, found := strings.Cut(user, ":"); !found || kind == "" || name == "" {
			return fmt.Errorf("%s: %q is no user; write User:NAME, with semicolons between several", s.describe(superUsersConfig), user)
		}
	}
	return nil
}

// warnDryRun tells of rules that refuse nothing.
func (s *Settings) warnDryRun() []Warning {
	if !s.Bool("authorizer.trial") {
		return nil
	}
	if !s.HasAuthorizer() {
		return []Warning{"authorizer.trial has no effect without " + authorizerConfig}
	}
	return []Warning{"authorizer.trial is set: ACLs refuse nothing, and the log says what they would refuse"}
}

// warnNoSuperUsers tells of a broker whose ACLs nobody may change.
func (s *Settings) warnNoSuperUsers() []Warning {
	if !s.HasAuthorizer() || len(s.SuperUsers()) > 0 {
		return nil
	}
	return []Warning{Warning(authorizerConfig + " is set and " + superUsersConfig + " is not: unless an ACL allows it, nobody may make topics or ACLs")}
}
