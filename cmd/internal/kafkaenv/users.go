package kafkaenv

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
)

const (
	usersVariable     = "KAFKA_CLIENT_USERS"
	passwordsVariable = "KAFKA_CLIENT_PASSWORDS"
	// The image's stand-in for kafka-storage format passes on its options in these variables.
	formatUsersVariable = "KAFKA_FORMAT_USERS" // MECHANISM,NAME,PASSWORD lines
	formatIDVariable    = "KAFKA_FORMAT_CLUSTER_ID"
	plainModule         = "org.apache.kafka.common.security.plain.PlainLoginModule"
)

// readUsers consumes Bitnami's variables for SASL users. That image has well-known default
// passwords; here a user exists only if it is given with a password.
func (r *reader) readUsers() {
	names, passwords := splitList(r.takeSecret(usersVariable)), splitList(r.takeSecret(passwordsVariable))
	broker, controller := r.takeNodeUser("KAFKA_INTER_BROKER"), r.takeNodeUser("KAFKA_CONTROLLER")
	listeners := slices.DeleteFunc(r.listeners(), func(l config.Listener) bool { return !l.Protocol.HasSASL() })
	if len(listeners) == 0 {
		return
	}
	if len(names) != len(passwords) {
		r.errs = append(r.errs, fmt.Errorf("%s has %d entries, but %s has %d", usersVariable, len(names), passwordsVariable, len(passwords)))
		return
	}
	var clients []config.User
	for i, name := range names {
		clients = append(clients, config.User{Name: name, Password: passwords[i]})
	}
	if r.isBitnami {
		r.setDefault("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", bitnamiPrefix+"SASL_ENABLED_MECHANISMS")
	}
	interBroker := cmp.Or(r.value("inter.broker.listener.name"), r.value("security.inter.broker.protocol"))
	for _, l := range listeners {
		switch {
		case slices.Contains(splitList(strings.ToUpper(r.value("controller.listener.names"))), l.Name):
			r.addUsers(l, controller, nil)
		case strings.EqualFold(interBroker, l.Name):
			r.addUsers(l, broker, clients)
		default:
			r.addUsers(l, nodeUser{}, clients)
		}
	}
}

// readFormatOptions consumes the SCRAM users and the cluster ID that were given to kafka-storage.
func (r *reader) readFormatOptions() {
	for line := range strings.SplitSeq(r.takeSecret(formatUsersVariable), "\n") {
		if fields := strings.SplitN(line, ",", 3); len(fields) == 3 {
			r.Users = append(r.Users, config.User{Mechanism: fields[0], Name: fields[1], Password: fields[2]})
		}
	}
	r.NewClusterID = r.takeSecret(formatIDVariable)
	if r.ClusterID != "" && r.NewClusterID != "" && r.ClusterID != r.NewClusterID {
		r.Warnings = append(r.Warnings, config.Warning(fmt.Sprintf(
			"the cluster ID %q of kafka-storage format has no effect, because a variable sets %q", r.NewClusterID, r.ClusterID)))
	}
}

// nodeUser is the user as which nodes authenticate to each other on a listener.
type nodeUser struct {
	config.User
	variable string // "" if there is no such user
}

func (r *reader) takeNodeUser(stem string) nodeUser {
	name, password := r.takeSecret(stem+"_USER"), r.takeSecret(stem+"_PASSWORD")
	if (name == "") != (password == "") {
		r.errs = append(r.errs, fmt.Errorf("set both %s_USER and %s_PASSWORD; they have no defaults", stem, stem))
	}
	if name == "" {
		return nodeUser{}
	}
	return nodeUser{config.User{Name: name, Password: password}, stem + "_USER"}
}

// addUsers defines the users of a listener for each enabled mechanism. PLAIN users go into a JAAS
// config, and SCRAM users into the metadata.
func (r *reader) addUsers(l config.Listener, node nodeUser, clients []config.User) {
	const enabled = "sasl.enabled.mechanisms"
	mechanisms := cmp.Or(r.value(listenerConfig(l, enabled)), r.value(enabled), strings.Join(config.Defaults().List(enabled), ","))
	for _, mechanism := range splitList(strings.ToUpper(mechanisms)) {
		name := listenerConfig(l, mechanism+".sasl.jaas.config")
		switch {
		case mechanism == "PLAIN":
			r.setDefault(name, plainJAAS(node, clients), cmp.Or(node.variable, usersVariable))
		case strings.HasPrefix(mechanism, "SCRAM-"):
			if node.variable != "" {
				r.setDefault(name, (&config.Login{Mechanism: mechanism, User: node.Name, Password: node.Password}).JAAS(), node.variable)
			}
			for _, user := range clients {
				if user.Mechanism = mechanism; !slices.Contains(r.Users, user) {
					r.Users = append(r.Users, user)
				}
			}
		}
	}
}

// plainJAAS returns a JAAS config that admits the users, or "" if there are none.
func plainJAAS(node nodeUser, users []config.User) string {
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace
	options := ""
	if node.variable != "" {
		options = fmt.Sprintf(` username="%s" password="%s"`, escape(node.Name), escape(node.Password))
		users = append(slices.Clip(users), node.User)
	}
	for _, u := range users {
		options += fmt.Sprintf(` "user_%s"="%s"`, escape(u.Name), escape(u.Password))
	}
	if options == "" {
		return ""
	}
	return plainModule + " required" + options + ";"
}
