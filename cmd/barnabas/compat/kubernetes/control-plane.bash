# Runs Kubernetes' control plane on loopback, with three nodes and a supply of volumes.
# shellcheck shell=bash disable=SC2154 # run sets the variables

export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/kubecache
mkdir "$work/api"

daemon() { GOGC=400 "${@:2}" >"$work/api/$1.log" 2>&1 & } # NAME COMMAND…

write_kubeconfig() { # FILE CLUSTER
	install -m 600 /dev/stdin "$1" <<-END
		{apiVersion: v1, kind: Config, current-context: test, clusters: [{name: test, cluster: $2}],
		 users: [{name: test, user: {token: test}}], contexts: [{name: test, context: {cluster: test, user: test}}]}
	END
}

infrastructure() {
	local n
	echo '{apiVersion: storage.k8s.io/v1, kind: StorageClass, provisioner: kubernetes.io/no-provisioner, allowVolumeExpansion: true,
		metadata: {name: fast, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}}'
	for n in 0 1 2; do
		echo "{apiVersion: v1, kind: Node, status: {capacity: {cpu: 64, memory: 1Ti, pods: 100}},
			metadata: {name: zone-$n, labels: {kubernetes.io/hostname: zone-$n, topology.kubernetes.io/zone: zone-$n}}}"
	done
	for n in {1..6}; do
		echo "{apiVersion: v1, kind: PersistentVolume, metadata: {name: volume-$n},
			spec: {storageClassName: fast, capacity: {storage: 20Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /unused}}}"
	done
}

start_control_plane() {
	local controllers=deployment,replicaset,job,disruption,endpointslice,garbagecollector,persistentvolume-binder
	local gates=() component=(--kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0)
	if [[ $kubernetes == 1.37 ]]; then
		gates=(--feature-gates MaxUnavailableStatefulSet=true) # its default
	else
		controllers+=,statefulset
	fi
	openssl ecparam -genkey -name prime256v1 -noout -out "$work/api/accounts.key"
	echo test,test,test,system:masters >"$work/api/tokens"
	write_kubeconfig "$KUBECONFIG" "{server: 'https://127.0.0.1:6443', certificate-authority: $work/api/apiserver.crt}"
	daemon etcd etcd --data-dir "$work/api/etcd" --unsafe-no-fsync --heartbeat-interval 500 --election-timeout 2500
	daemon apiserver kube-apiserver "${gates[@]}" --etcd-servers http://127.0.0.1:2379 --cert-dir "$work/api" \
		--bind-address 127.0.0.1 --advertise-address 10.0.0.1 --service-cluster-ip-range 10.1.0.0/24 \
		--token-auth-file "$work/api/tokens" --service-account-issuer test --service-account-{key,signing-key}-file="$work/api/accounts.key" \
		--disable-admission-plugins TaintNodesByCondition,ServiceAccount --enable-priority-and-fairness=false
	eventually curl -fsS --noproxy "*" --cacert "$work/api/apiserver.crt" --oauth2-bearer test https://127.0.0.1:6443/readyz
	eventually kubectl get namespace default
	infrastructure | sed 's/^{/---\n{/; s/^\t*\t/ /' | kubectl create --validate=false -f - >/dev/null
	daemon controllers kube-controller-manager "${component[@]}" --controllers "$controllers"
	# When a claim is bound, the scheduler can retry its pod before its own cache of claims shows that,
	# and no further event follows. By default, the next retry would come after five minutes.
	daemon scheduler kube-scheduler "${component[@]}" --pod-max-in-unschedulable-pods-duration 10s
	touch "$work"/{events,out-of-memory}
	daemon kubelet python3 "$here/kubelet.py" "$work"
	if [[ $kubernetes == 1.37 ]]; then
		daemon statefulset "$statefulset" 127.0.0.1:8001
		KUBECONFIG=$work/kubeconfig-proxy
		write_kubeconfig "$KUBECONFIG" "{server: 'http://127.0.0.1:8001'}"
		eventually kubectl get --raw /version
	fi
}

# The API server would forward kubectl exec to a real kubelet.
kubectl() {
	if [[ $1 == exec ]]; then "$here/runtime" exec "$2" "${@:4}"; else command kubectl "$@"; fi
}
