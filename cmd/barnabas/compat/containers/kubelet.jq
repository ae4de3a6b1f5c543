# Resolves container number $index of a pod template as the kubelet does. The output is the shell
# assignments that prepare in kubernetes.bash evaluates. The container must mount one projected volume.

def secret($name; $key): $secrets[0][$name][$key] // error("the Secret \($name) has no \($key)");

def expand($variables): gsub("\\$(\\$|\\((?<name>\\w+)\\))"; if .name then $variables[.name] // "$(\(.name))" else "$" end);

def pod_field: {"metadata.name": $pod, "metadata.labels['topology.kubernetes.io/zone']": "zone-\($pod[-1:])"}[.];

def variable($earlier):
	if .value then .value | expand($earlier)
	elif .valueFrom.secretKeyRef then .valueFrom.secretKeyRef | secret(.name; .key)
	else .valueFrom.fieldRef.fieldPath | pod_field // error("unknown field \(.)")
	end;

def projected_files:
	if .secret then .secret | .name as $name | .items[] | {key: .path, value: secret($name; .key)}
	else .configMap.name as $name | $release[0][] | select(.kind == "ConfigMap" and .metadata.name == $name).data | to_entries[]
	end;

def probe($ports):
	if .exec then ["exec"] + .exec.command
	elif .tcpSocket then ["tcp", $ports[.tcpSocket.port]]
	else .httpGet | [.scheme, "\($ports[.port])\(.path)"]
	end;

.spec as $spec
| ($spec.initContainers + $spec.containers)[$index]
| (reduce .env[] as $v ({}; . as $earlier | .[$v.name] = ($v | variable($earlier)))) as $variables
| ([.ports[]? | {(.name): .containerPort}] | add) as $ports
| (.volumeMounts[] as $mount | $spec.volumes[] | select(.name == $mount.name).projected + $mount) as $volume
| ($spec.securityContext | @sh "user=\(.runAsUser):\(.runAsGroup) group=\(.fsGroup)"),
	@sh "variables=(\($variables | to_entries | map("\(.key)=\(.value)")))",
	@sh "arguments=(\(.args | map(expand($variables))))",
	($volume | @sh "mount=\(.mountPath) mode=\(.defaultMode) files=(\([.sources[] | projected_files | .key, .value]))"),
	(.ports[]? | @sh "ports[$pod/\(.name)]=\(.containerPort)"),
	(to_entries[] | select(.key | endswith("Probe")) | @sh "probes[$pod/\(.key)]=\(.value | probe($ports) | join(" "))")
