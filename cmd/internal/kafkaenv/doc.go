// Package kafkaenv translates the environment variables of Kafka's container images into broker
// configs: those of apache/kafka and confluentinc/cp-kafka (KAFKA_NAME), and Bitnami's
// (KAFKA_CFG_NAME).
package kafkaenv
