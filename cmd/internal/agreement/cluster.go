package agreement

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"barnabas/cmd/internal/client"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// anyBroker stands for a bootstrap server.
const anyBroker = -1

// Cluster holds the connections and the configs that comparisons share.
type Cluster struct {
	ctx    context.Context
	flags  *client.ClusterFlags
	onRead func(bytes int)

	conns       map[int32]*client.Conn
	unreachable map[int32]error // so that an unresponsive broker does not delay each of its partitions
	isCompacted map[string]bool // by topic
}

// NewCluster returns a Cluster that calls onRead after each read of a replica. onRead may block.
func NewCluster(ctx context.Context, flags *client.ClusterFlags, onRead func(bytes int)) *Cluster {
	return &Cluster{
		ctx: ctx, flags: flags, onRead: onRead,
		conns: make(map[int32]*client.Conn), unreachable: make(map[int32]error), isCompacted: make(map[string]bool),
	}
}

// Close closes the connections.
func (c *Cluster) Close() {
	for _, conn := range c.conns {
		conn.Close()
	}
}

// request sends a request to a broker. It reconnects once, because brokers close idle connections
// and expired sessions.
func request[Response protocol.Message](c *Cluster, broker int32, m protocol.Message) (none Response, err error) {
	for range 2 {
		conn, errConnect := c.connect(broker)
		if errConnect != nil {
			return none, errConnect
		}
		var response protocol.Message
		if response, err = conn.Request(m); err == nil {
			return response.(Response), nil
		}
		conn.Close()
		delete(c.conns, broker)
	}
	c.unreachable[broker] = err
	return none, err
}

func (c *Cluster) connect(broker int32) (*client.Conn, error) {
	if c.ctx.Err() != nil {
		return nil, errors.New("interrupted")
	}
	if c.conns[broker] == nil && c.unreachable[broker] == nil {
		if conn, err := c.dial(broker); err != nil {
			c.unreachable[broker] = err
		} else {
			c.conns[broker] = conn
		}
	}
	return c.conns[broker], c.unreachable[broker]
}

func (c *Cluster) dial(broker int32) (*client.Conn, error) {
	if broker == anyBroker {
		return c.flags.Connect()
	}
	m, err := request[*protocol.MetadataResponse](c, anyBroker, &protocol.MetadataRequest{Topics: []protocol.MetadataRequestTopic{}})
	if err != nil {
		return nil, err
	}
	for _, b := range m.Brokers {
		if b.NodeId == broker {
			return c.flags.ConnectTo(net.JoinHostPort(b.Host, strconv.Itoa(int(b.Port))))
		}
	}
	return nil, fmt.Errorf("broker %d is offline", broker)
}

// hasCompactPolicy reports whether a topic's cleanup.policy includes compact.
func (c *Cluster) hasCompactPolicy(topic string) (bool, error) {
	if c.isCompacted[topic] { // the opposite result leads to a difference, so it must be fresh
		return true, nil
	}
	values, err := c.describeConfigs(anyBroker, topic, "cleanup.policy")
	if err != nil {
		return false, err
	}
	c.isCompacted[topic] = strings.Contains(values[0], "compact")
	return c.isCompacted[topic], nil
}

// describeConfigs returns the values of a topic's configs, in the order of their names.
func (c *Cluster) describeConfigs(broker int32, topic string, names ...string) (values []string, err error) {
	m, err := request[*protocol.DescribeConfigsResponse](c, broker, &protocol.DescribeConfigsRequest{
		Resources: []protocol.DescribeConfigsResource{{ResourceType: metadata.ResourceTopic, ResourceName: topic, ConfigurationKeys: names}},
	})
	if err != nil {
		return nil, err
	}
	byName := make(map[string]string)
	for _, result := range m.Results {
		if result.ErrorCode != protocol.ErrNone {
			return nil, fmt.Errorf("cannot read %s: %w", strings.Join(names, ", "), client.BrokerError(result.ErrorCode, ""))
		}
		for _, config := range result.Configs {
			byName[config.Name] = config.Value.Value
		}
	}
	for _, name := range names {
		value, ok := byName[name]
		if !ok {
			return nil, fmt.Errorf("the response lacks %s", name)
		}
		values = append(values, value)
	}
	return values, nil
}
