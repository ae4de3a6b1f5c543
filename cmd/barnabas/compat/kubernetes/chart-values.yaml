# Enables every feature of the Helm chart. 10.0.0.1 is the host's address on the containers' bridge.
storage: {className: fast}
racks: {enabled: true}
tls: {secret: renewed, combinedKey: tls-combined.pem}
auth:
  users:
    - name: billing
      secret: billing
      allow: [consume orders --group invoices, produce greetings, consume greetings --group readers]
external:
  enabled: true
  addresses: [localhost:31000, localhost:31001, localhost:31002, localhost:31003]
  annotations: {example.com/hostname: "{host}"}
tieredStorage: {url: s3://barnabas/chart, endpoint: "http://10.0.0.1:9000", secret: s3}
registry: {enabled: true}
console: {enabled: true, writes: true}
metrics: {enabled: true, podMonitor: true}
config:
  log.retention.ms: 6048000000
  auto.create.topics.enable: false
  group.initial.rebalance.delay.ms: 0
  remote.log.manager.task.interval.ms: 200
podAnnotations: {restart: 1}
otherPodAnnotations: {mesh: false}
tolerations: [{key: brokers, operator: Exists}]
extraEnv: [{name: BARNABAS_TOPICS, value: greetings}]
