apiVersion: kafka.jikkou.io/v1beta2
kind: KafkaClientQuota
metadata:
  name: billing
spec:
  type: USER
  entity: {user: billing}
  configs:
    producerByteRate: 1000000
