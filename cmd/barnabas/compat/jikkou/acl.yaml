apiVersion: kafka.jikkou.io/v1beta2
kind: KafkaPrincipalAuthorization
metadata:
  name: User:billing
spec:
  acls:
    - resource: {type: topic, pattern: orders, patternType: LITERAL}
      type: ALLOW
      operations: [READ]
      host: "*"
