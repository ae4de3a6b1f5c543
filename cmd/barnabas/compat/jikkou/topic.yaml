apiVersion: kafka.jikkou.io/v1beta2
kind: KafkaTopic
metadata:
  name: orders
spec:
  partitions: 3
  replicas: 1
  configs:
    retention.ms: 3600000
