// Package jaas loads the JAAS file that a broker or client config, or KAFKA_OPTS, names.
package jaas
