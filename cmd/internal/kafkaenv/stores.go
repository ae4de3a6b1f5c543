package kafkaenv

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"barnabas/core/config"
)

// secretsDir holds the files that the variables of the Apache and Confluent images name.
const secretsDir = "/etc/kafka/secrets"

// bitnamiCertDirs are searched for the stores of Bitnami's image, which have fixed names.
var bitnamiCertDirs = []string{"/bitnami/kafka/config/certs", "/opt/bitnami/kafka/config/certs"}

// readStores consumes the variables for key stores and trust stores. As in the images, they are
// ignored unless a listener uses TLS. Configs that are set directly take precedence.
func (r *reader) readStores() {
	hasTLS := slices.ContainsFunc(r.listeners(), func(l config.Listener) bool { return l.Protocol.HasTLS() })
	for _, v := range []struct{ variable, name string }{
		{"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"},
		{"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"},
		{"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"},
		{"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"},
		{"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"},
	} {
		file := r.take(v.variable)
		if file == "" || !hasTLS || r.value(v.name) != "" {
			continue
		}
		value := filepath.Join(r.Root, secretsDir, file)
		if strings.HasSuffix(v.name, ".password") {
			value = r.readFile(value, v.variable)
		}
		r.set(v.name, value, v.variable)
	}
	if r.isBitnami {
		r.readBitnamiStores(hasTLS)
	}
}

func (r *reader) readBitnamiStores(hasTLS bool) {
	const (
		typeVariable       = "KAFKA_TLS_TYPE"
		passwordVariable   = "KAFKA_CERTIFICATE_PASSWORD"
		truststoreVariable = "KAFKA_TLS_TRUSTSTORE_FILE"
		clientAuthVariable = "KAFKA_TLS_CLIENT_AUTH"
	)
	isPEM := strings.EqualFold(r.take(typeVariable), "PEM")
	password, truststore, clientAuth := r.takeSecret(passwordVariable), r.take(truststoreVariable), r.take(clientAuthVariable)
	if !hasTLS {
		return
	}
	// Unlike Kafka, that image requires client certificates by default.
	r.setDefault("ssl.client.auth", "required", clientAuthVariable)
	if clientAuth != "" {
		r.set("ssl.client.auth", clientAuth, clientAuthVariable)
	}
	for _, l := range r.listeners() {
		variable := "KAFKA_TLS_" + l.Name + "_CLIENT_AUTH"
		if value := r.take(variable); value != "" {
			r.set(listenerConfig(l, "ssl.client.auth"), value, variable)
		}
	}
	r.setDefault("ssl.key.password", password, passwordVariable)
	if isPEM {
		r.setDefault("ssl.truststore.location", cmp.Or(truststore, r.findCert("kafka.truststore.pem")), truststoreVariable)
		if key, chain := r.findCert("kafka.keystore.key"), r.findCert("kafka.keystore.pem"); key != "" && chain != "" {
			r.setDefault("ssl.keystore.key", r.readFile(key, typeVariable), typeVariable)
			r.setDefault("ssl.keystore.certificate.chain", r.readFile(chain, typeVariable), typeVariable)
		}
		return
	}
	r.setDefault("ssl.truststore.location", cmp.Or(truststore, r.findCert("kafka.truststore.jks")), truststoreVariable)
	r.setDefault("ssl.keystore.location", r.findCert("kafka.keystore.jks"), typeVariable)
	r.setDefault("ssl.keystore.password", password, passwordVariable)
	r.setDefault("ssl.truststore.password", password, passwordVariable)
}

// findCert returns the path of a file in bitnamiCertDirs, or "".
func (r *reader) findCert(name string) string {
	for _, dir := range bitnamiCertDirs {
		path := filepath.Join(r.Root, dir, name)
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}
