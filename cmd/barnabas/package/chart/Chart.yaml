apiVersion: v2
name: barnabas
description: A cluster of Kafka-compatible brokers, with an optional schema registry and web console
version: 0.2.0
kubeVersion: ">=1.25.0-0"
