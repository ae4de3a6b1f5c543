# Sourced by scripts that need a real S3 server. SeaweedFS must be on the PATH.
# shellcheck shell=bash disable=SC2154 # work is the caller's

# The bucket and the keys are those of net/objectstore/s3test.
s3_bucket=barnabas s3_id=test-access-key s3_secret=test-secret-key

# start_s3 PORT starts the server on eight ports of loopback, and creates the bucket. It sets s3_pid
# and s3_endpoint.
start_s3() {
	local port=$1 n
	mkdir "$work/s3"
	cat >"$work/s3.json" <<END
{"identities": [{"name": "ci", "credentials": [{"accessKey": "$s3_id", "secretKey": "$s3_secret"}], "actions": ["Admin", "Read", "Write", "List"]}]}
END
	# Every port is named, because the defaults are fixed.
	weed server -dir="$work/s3" -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.peers=none \
		-master.port=$((port + 1)) -master.port.grpc=$((port + 2)) -volume.port=$((port + 3)) -volume.port.grpc=$((port + 4)) \
		-filer.port=$((port + 5)) -filer.port.grpc=$((port + 6)) -s3 -s3.port="$port" -s3.port.grpc=$((port + 7)) -s3.port.iceberg=0 \
		-s3.config="$work/s3.json" -master.volumeSizeLimitMB=256 -volume.max=32 -volume.preStopSeconds=0 \
		-filer.localSocket="$work/filer.sock" -s3.localSocket="$work/s3.sock" >"$work/s3.log" 2>&1 &
	s3_pid=$! s3_endpoint=http://127.0.0.1:$port
	put_s3 "$s3_bucket"
	# The server creates a bucket's volumes at its first object, and may fail requests until it has them all.
	for n in {1..20}; do put_s3 "$s3_bucket/first-$n" --data-binary "@$work/s3.json"; done
}

# fail_s3 MESSAGE prints the end of the server's log and exits.
fail_s3() {
	tail -n 20 "$work/s3.log"
	echo "$1"
	exit 1
}

# put_s3 PATH [OPTION…] repeats a signed PUT until the server accepts it.
put_s3() {
	local deadline=$((SECONDS + 90))
	until curl --silent --fail --max-time 60 --noproxy '*' --output /dev/null --request PUT --user "$s3_id:$s3_secret" \
		--aws-sigv4 aws:amz:us-east-1:s3 --header 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$s3_endpoint/$1" "${@:2}"; do
		if ((SECONDS > deadline)) || ! kill -0 "$s3_pid"; then fail_s3 "SeaweedFS did not accept PUT /$1"; fi
		sleep 0.2
	done
}
