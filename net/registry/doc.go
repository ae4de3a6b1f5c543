// Package registry is a schema registry with Confluent's REST API, for Avro, Protobuf and JSON Schema.
// It is an ordinary Kafka client that keeps its state in a topic. Any number of registries may share
// that topic, and each serves every request.
//
//	r, err := registry.Start(registry.Options{Brokers: []string{"localhost:9092"}})
//	if err != nil {
//		return err
//	}
//	defer r.Close()
//	return http.ListenAndServe("localhost:8081", r)
//
// docs/REGISTRY.md is the manual. In the directory internal, state is the state machine, schemalog
// orders its reads and writes, access applies ACLs, and rest serves the API.
//
// # Limits
//
// A broker's registry takes fractions of memory.max.bytes, or of 128 MiB if the budget is smaller.
// Without a budget, and when it runs alone, the maximums apply. Responses are streamed.
//
//   - Stored schemas and configs, with about 1 KB extra per version, may take 1/8, and at most 256
//     MiB. An existing topic is always read whole.
//   - Parsing, as estimated from the text, may take as much, and further requests wait. If the
//     limit is below the maximum, a new schema that alone exceeds it gets error 42209.
//   - Request bodies above 16 KiB may take 1/32, and at most 64 MiB. Further requests wait, and an
//     upload that stalls for 5 seconds fails.
//   - The cache of parsed schemas may take 1/32, and at most 64 MiB.
//
// The patterns of a JSON schema share one budget, which covers 2,000 Unicode classes, or 250,000
// counted repetitions, or case-insensitive ranges of 20 million code points. In a case-insensitive
// pattern with a lookaround or a backreference, each "." counts as a range of all Unicode, and \S,
// \W or \D as two.
//
// # Lookups
//
// If several versions of a subject equal a client's schema, the one with the client's spelling is
// preferred. A registration of version -1 fails with error 42205 if it finds a version that is not
// the latest.
package registry
