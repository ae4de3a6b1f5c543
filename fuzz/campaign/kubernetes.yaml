# A campaign of 16 shards as an Indexed Job. Build the image from cmd/barnabas/package/Dockerfile,
# and replace both image names by its digest: all shards must run the same binary.
#
#   kubectl apply -f kubernetes.yaml
#   kubectl wait --for='jsonpath={.status.conditions[0].status}=True' --timeout=9h job/barnabas-campaign
#   kubectl patch job/barnabas-report -p '{"spec":{"suspend":false}}'
#   kubectl logs -f job/barnabas-report
#
# The wait ends when the campaign has completed or failed. The report job fails if there is a new
# finding or a missing shard. It leaves report.html and junit.xml on the volume, whose file system
# must support flock.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: barnabas-campaign
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 5Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: barnabas-campaign
spec:
  completionMode: Indexed
  completions: 16 # also in --shard
  parallelism: 16
  backoffLimitPerIndex: 5 # a new pod resumes its shard
  podFailurePolicy:
    rules:
      - action: Ignore # an eviction is not a failure
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
      - action: FailJob # a usage error would only repeat
        onExitCodes:
          operator: In
          values: [2]
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534}
      containers:
        - name: campaign
          image: registry.example/barnabas:VERSION
          args: [sim, campaign, /campaign/state, --for=8h, --jobs=2, --seed-memory=2048, "--shard=$(SHARD)/16"]
          env:
            - name: SHARD
              valueFrom:
                fieldRef:
                  fieldPath: metadata.annotations['batch.kubernetes.io/job-completion-index']
          resources:
            # Memory is above --jobs times --seed-memory, so that an overrun ends a worker, not the pod.
            requests: {cpu: "2", memory: 5Gi}
            limits: {memory: 5Gi}
          volumeMounts:
            - {name: campaign, mountPath: /campaign}
      volumes:
        - name: campaign
          persistentVolumeClaim: {claimName: barnabas-campaign}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: barnabas-report
spec:
  suspend: true
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534}
      containers:
        - name: report
          image: registry.example/barnabas:VERSION
          args: [sim, report, /campaign/state, --html=/campaign/report.html, --junit=/campaign/junit.xml]
          volumeMounts:
            - {name: campaign, mountPath: /campaign}
      volumes:
        - name: campaign
          persistentVolumeClaim: {claimName: barnabas-campaign}
