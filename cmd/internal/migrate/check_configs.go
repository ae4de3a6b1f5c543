package migrate

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
	"barnabas/core/config"
	"barnabas/net/registry"
)

func (c *checker) checkBrokers() error {
	var ids []string
	for _, b := range c.metadata.Brokers {
		ids = append(ids, strconv.Itoa(int(b.NodeID)))
	}
	return c.cluster.describeConfigs(kmsg.ConfigResourceTypeBroker, ids, c.checkBroker)
}

const mechanismsConfig = "sasl.enabled.mechanisms"

var supportedMechanisms = []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI"}

// builtInClasses has the values of the configs that name a Java class and are implemented here.
var builtInClasses = map[string][]string{
	"authorizer.class.name":  {config.StandardAuthorizer, "kafka.security.authorizer.AclAuthorizer"},
	"replica.selector.class": {config.RackAwareSelector},
}

// checkBroker checks a broker's configs as if they were static, because Barnabas gets them in a file.
func (c *checker) checkBroker(id string, configs []configEntry) {
	values := make(map[string]string)
	for _, e := range configs {
		name, value := e.Name, client.StringOrEmpty(e.Value)
		values[name] = value
		switch isImplemented := config.HasEffect(config.ResourceBroker, name); {
		case e.Source == kmsg.ConfigSourceDefaultConfig, strings.HasSuffix(name, mechanismsConfig):
		case name == "delegation.token.secret.key":
			c.hasTokenKey = true
		case builtInClasses[name] != nil:
			if value != "" && !slices.Contains(builtInClasses[name], value) {
				c.errorf("broker", id, "%s=%s: Java classes cannot be loaded; only %s is built in", name, value, builtInClasses[name][0])
			}
		case name == "log.dirs" && strings.Contains(value, ","):
			c.warnf("broker", id, "log.dirs has several directories, but a Barnabas broker has one")
		case name == "transaction.two.phase.commit.enable" && value == "true":
			c.errorf("broker", id, "%s=true: two-phase commit is not supported", name)
		case !isImplemented && config.IsIgnoredRestriction(name, value):
			c.errorf("broker", id, "%s=%s can restrict access, but Java plugins cannot be loaded", name, value)
		case !isImplemented:
			if err := c.defaults.CheckStored(config.ResourceBroker, name, value); err != nil {
				c.warnf("broker", id, "%s %v", name, err)
			}
		case e.Value != nil: // a secret has no value
			if err := c.defaults.ValidateBrokerConfig(name, value); err != nil {
				c.errorf("broker", id, "%v", err)
			}
		}
	}
	c.checkMechanisms(id, values)
}

// checkMechanisms checks the mechanisms of each SASL listener. Kafka's default is GSSAPI.
func (c *checker) checkMechanisms(id string, values map[string]string) {
	protocols := make(map[string]string)
	for _, pair := range splitList(strings.ToUpper(values["listener.security.protocol.map"])) {
		listener, protocol, _ := strings.Cut(pair, ":")
		protocols[listener] = protocol
	}
	hasSASL := func(listener string) bool { return strings.HasPrefix(cmp.Or(protocols[listener], listener), "SASL_") }
	controller, _, _ := strings.Cut(values["controller.listener.names"], ",")
	for name, listener := range map[string]string{
		config.InterBrokerMechanism: cmp.Or(values["inter.broker.listener.name"], values["security.inter.broker.protocol"]),
		config.ControllerMechanism:  controller,
	} {
		if values[name] == "GSSAPI" && hasSASL(strings.ToUpper(listener)) {
			c.warnf("broker", id, "%s=GSSAPI: clients can keep Kerberos, but nodes need SCRAM, PLAIN or TLS certificates", name)
		}
	}
	for _, address := range splitList(strings.ToUpper(values["listeners"])) {
		listener, _, _ := strings.Cut(address, ":")
		if !hasSASL(listener) {
			continue
		}
		own := values["listener.name."+strings.ToLower(listener)+"."+mechanismsConfig]
		for _, mechanism := range splitList(cmp.Or(own, values[mechanismsConfig])) {
			if !slices.Contains(supportedMechanisms, mechanism) {
				c.errorf("broker", id, "listener %s uses the SASL mechanism %s, which is not supported", listener, mechanism)
			}
		}
	}
}

func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' })
}

func (c *checker) checkTopics() error {
	return c.cluster.describeConfigs(kmsg.ConfigResourceTypeTopic, c.metadata.Topics.Names(), c.checkTopic)
}

func (c *checker) checkTopic(topic string, configs []configEntry) {
	if retentionOf(configs).hasSizeLimit {
		c.checkSizeLimit(topic)
	}
	if topic == registry.DefaultTopic {
		c.warnf("topic", topic, "two registries would assign the same ids: stop the schema registry with the producers, "+
			"and start none on the target before the cutover")
	}
	for _, e := range configs {
		name, value := e.Name, client.StringOrEmpty(e.Value)
		switch {
		case name == timestampTypeConfig && value == logAppendTime:
			c.warnf("topic", topic, "%s=%s would replace the timestamps of the copies: set it on the target at the cutover", name, value)
		case e.Source != kmsg.ConfigSourceDynamicTopicConfig: // checkBroker covers inherited values
		case name == "remote.storage.enable" && strings.EqualFold(value, "true"):
			c.warnf("topic", topic, "%s=true needs remote.log.storage.url on the target", name)
		default:
			err := c.defaults.CheckStored(config.ResourceTopic, name, value)
			if err != nil && config.ValidateTopicConfig(name, value) != nil {
				c.errorf("topic", topic, "%s %v, so MirrorMaker cannot create the topic with its configs", name, err)
			} else if err != nil {
				c.warnf("topic", topic, "%s %v", name, err)
			}
		}
	}
}

// listConfigResources returns the resources of a type that have configs.
func (c *checker) listConfigResources(kind kmsg.ConfigResourceType) (names []string, err error) {
	request := kmsg.NewPtrListConfigResourcesRequest()
	request.ResourceTypes = []int8{int8(kind)}
	response, err := request.RequestWith(c.cluster.session.Ctx, c.cluster.session.Client)
	if err != nil {
		return nil, err
	}
	for _, r := range response.ConfigResources {
		names = append(names, r.Name)
	}
	return names, kerr.ErrorForCode(response.ErrorCode)
}

func (c *checker) checkGroupConfigs() error {
	names := c.groups.Groups()
	canList := c.supports(kmsg.ListConfigResources, 1) // also finds the configs of groups that do not exist yet
	if canList {
		configured, err := c.listConfigResources(kmsg.ConfigResourceTypeGroupConfig)
		if err != nil {
			return err
		}
		names = slices.Compact(slices.Sorted(slices.Values(append(names, configured...))))
	}
	err := c.cluster.describeConfigs(kmsg.ConfigResourceTypeGroupConfig, names, c.checkGroup)
	if !canList && errors.Is(err, kerr.InvalidRequest) { // Kafka 3 has no group configs
		return nil
	}
	return err
}

func (c *checker) checkGroup(group string, configs []configEntry) {
	for _, e := range configs {
		if e.Source != kmsg.ConfigSourceGroupConfig {
			continue
		}
		if err := c.defaults.CheckStored(config.ResourceGroup, e.Name, client.StringOrEmpty(e.Value)); err != nil {
			c.errorf("group", group, "%s %v", e.Name, err)
		} else {
			c.warnf("group", group, "MirrorMaker does not copy group configs: set %s with barnabas config alter", e.Name)
		}
	}
}

func (c *checker) checkClientMetrics() error {
	if !c.supports(kmsg.ListConfigResources, 0) { // version 0 lists only these
		return nil
	}
	names, err := c.listConfigResources(kmsg.ConfigResourceTypeClientMetrics)
	for _, name := range names {
		c.warnf("client-metrics", name, "client telemetry is not collected here")
	}
	return err
}
