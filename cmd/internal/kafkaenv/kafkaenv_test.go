package kafkaenv

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/core/config"
)

// describe prints a translation, one config, user or warning per line.
func describe(c Config, root string) string {
	var lines []string
	for _, p := range c.Pairs {
		lines = append(lines, p.Name+"="+strings.TrimPrefix(p.Value, root))
	}
	if c.ClusterID != "" {
		lines = append(lines, "cluster "+c.ClusterID)
	}
	for _, u := range c.Users {
		lines = append(lines, fmt.Sprint("user ", u))
	}
	for _, w := range c.Warnings {
		lines = append(lines, string(w))
	}
	return strings.Join(lines, "\n")
}

func TestRead(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{
		secretsDir + "/password":                     "\uFEFFteapot\r\n",
		bitnamiCertDirs[0] + "/kafka.keystore.jks":   "",
		bitnamiCertDirs[1] + "/kafka.keystore.key":   "KEY\n",
		bitnamiCertDirs[1] + "/kafka.keystore.pem":   "CHAIN\n",
		bitnamiCertDirs[1] + "/kafka.truststore.pem": "",
	} {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ name, variables, want string }{
		{"separators", "KAFKA_LISTENER_NAME_A__B_SCRAM___SHA___256_SASL_JAAS_CONFIG=x", "listener.name.a_b.scram-sha-256.sasl.jaas.config=x"},
		{"Bitnami's listener names", "KAFKA_CFG_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH=none", "listener.name.sasl_ssl.ssl.client.auth=none"},
		{"KAFKA_CFG_ wins", "KAFKA_CFG_NODE_ID=2 KAFKA_NODE_ID=1", "node.id=1\nnode.id=2"},
		{"escapes", "KAFKA_BROKER_RACK=a\\\n\tb\\tc", "broker.rack=ab\tc"},
		{"several lines", "KAFKA_SSL_KEYSTORE_KEY=a\nb", "ssl.keystore.key=a\nb"},
		{"cluster ID", "CLUSTER_ID=a KAFKA_KRAFT_CLUSTER_ID=", "cluster a"},
		{"irrelevant", "KAFKA_HEAP_OPTS=a KAFKA_JMX_PORT=1 KAFKA_PORT=tcp://a:1 KAFKA_SERVICE_HOST=a KAFKA_SSL_KEYSTORE_CREDENTIALS=missing", ""},
		{
			"advertised only", "KAFKA_ADVERTISED_LISTENERS=A://[::1]:1,B://:2",
			"advertised.listeners=A://[::1]:1,B://:2\nlisteners=A://:1,B://:2\nadvertised.listeners=A://[::1]:1,B://box:2",
		},
		{"old host name", "KAFKA_CFG_ADVERTISED_HOST_NAME=a", "listeners=PLAINTEXT://:9092\nadvertised.listeners=PLAINTEXT://a:9092"},
		{
			"old ports", "KAFKA_PORT=1 KAFKA_ADVERTISED_PORT=2",
			"listeners=PLAINTEXT://:1\nadvertised.listeners=PLAINTEXT://:2\nadvertised.listeners=PLAINTEXT://box:2",
		},
		{
			"unknown", "KAFKA_NUM_OF_PARTITIONS=1 KAFKA_CONFLUENT_METRICS_REPORTER_SSL_KEY=a KAFKA_SECURITY_PROTOCOL=SSL",
			"unknown environment variables that have no effect: KAFKA_CONFLUENT_METRICS_REPORTER_SSL_KEY, " +
				"KAFKA_NUM_OF_PARTITIONS (did you mean num.partitions?), KAFKA_SECURITY_PROTOCOL",
		},
		{
			"ZooKeeper", "KAFKA_ZOOKEEPER_CONNECT=a:1",
			"zookeeper.connect=a:1\nZooKeeper is not used, so this broker is a cluster of its own; to join other brokers, set controller.quorum.voters",
		},
		{
			"stores by file name", "KAFKA_LISTENERS=SSL://:1 KAFKA_SSL_KEYSTORE_FILENAME=a.jks KAFKA_SSL_KEY_CREDENTIALS=password",
			"listeners=SSL://:1\nssl.keystore.location=/etc/kafka/secrets/a.jks\nssl.key.password=teapot",
		},
		{
			"Bitnami's JKS", "KAFKA_CFG_LISTENERS=SSL://:1 KAFKA_CERTIFICATE_PASSWORD_FILE=" + root + secretsDir + "/password",
			"listeners=SSL://:1\nssl.client.auth=required\nssl.key.password=teapot\n" +
				"ssl.keystore.location=/bitnami/kafka/config/certs/kafka.keystore.jks\nssl.keystore.password=teapot\nssl.truststore.password=teapot",
		},
		{
			"Bitnami's PEM", "KAFKA_CFG_LISTENERS=SSL://:1 KAFKA_TLS_TYPE=PEM KAFKA_TLS_SSL_CLIENT_AUTH=none",
			"listeners=SSL://:1\nssl.client.auth=required\nlistener.name.ssl.ssl.client.auth=none\n" +
				"ssl.truststore.location=/opt/bitnami/kafka/config/certs/kafka.truststore.pem\nssl.keystore.key=KEY\nssl.keystore.certificate.chain=CHAIN",
		},
		{
			"Bitnami's users", `KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:1 KAFKA_CLIENT_USERS=ann KAFKA_CLIENT_PASSWORDS=a"b`,
			"listeners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512\n" +
				"listener.name.sasl_plaintext.plain.sasl.jaas.config=" + plainModule + ` required "user_ann"="a\"b";` +
				"\nuser {ann a\"b SCRAM-SHA-256}\nuser {ann a\"b SCRAM-SHA-512}",
		},
		{
			"no default users", "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:1",
			"listeners=SASL_PLAINTEXT://:1\nsasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
		},
	} {
		got, err := Read(Machine{Environ: strings.Split(c.variables, " "), Hostname: "box", Root: root}, nil)
		if err != nil || describe(got, root) != c.want {
			t.Errorf("%s: error %v, got\n%s\nwant\n%s", c.name, err, describe(got, root), c.want)
		}
	}
}

func TestReadRejects(t *testing.T) {
	for variables, want := range map[string]string{
		"KAFKA_CONFLUENT_AUTHORIZER_ACCESS_RULE_PROVIDERS=x":               "may be meant to restrict access",
		"KAFKA_LOG_RETENTION_HOUR=-1":                                      "(did you mean log.retention.hours?) is unknown",
		"KAFKA_CFG_SSL_CLIENT_AUHT=x":                                      "(did you mean ssl.client.auth?) is unknown",
		"KAFKA_LISTENERS=SSL://:1 KAFKA_TLS_CLIENT_AUTH=x":                 "KAFKA_TLS_CLIENT_AUTH",
		"KAFKA_LISTENERS=SSL://:1 KAFKA_SSL_KEY_CREDENTIALS=missing":       "KAFKA_SSL_KEY_CREDENTIALS: ",
		"KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:1 KAFKA_CLIENT_PASSWORDS=x": "KAFKA_CLIENT_USERS has 0 entries",
		"KAFKA_AUTHORISER_CLASS_NAME=x":                                    "(did you mean authorizer.class.name?) is unknown",
		"KAFKA_CFG_SLL_CLIENT_AUHT=x":                                      "may be meant to restrict access",
		"KAFKA_SUPPER_USERS=x":                                             "may be meant to restrict access",
		"KAFKA_CREATE_TOPIC_POLICY_CLASS=x":                                "may be meant to restrict access",
		"KAFKA_AUTHORISATION_ENABLED=x":                                    "may be meant to restrict access",

		"KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:1 KAFKA_CLIENT_USERS=a KAFKA_CLIENT_PASSWORDS=${vault:a}": "placeholder",

		"KAFKA_CONTROLLER_PASSWORD=x": "set both KAFKA_CONTROLLER_USER and",
		"CLUSTER_ID=\xE4":             "CLUSTER_ID is not UTF-8",
	} {
		_, err := Read(Machine{Environ: strings.Fields(variables), Root: t.TempDir()}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", variables, err, want)
		}
	}
}

func TestListenersOfTheConfigFileAreKept(t *testing.T) {
	file := []config.Pair{{Name: "listeners", Value: "PLAINTEXT://localhost:1"}}
	got, err := Read(Machine{Environ: []string{"KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://a:2"}}, file)
	if want := "advertised.listeners=PLAINTEXT://a:2"; err != nil || describe(got, "") != want {
		t.Errorf("got %s (%v), want %s", describe(got, ""), err, want)
	}
}
