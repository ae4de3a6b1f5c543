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
// A request that has waited 14 seconds for memory gets status 503.
//
// If the comparison of two schemas exceeds a million steps, 2,000 levels or 10 seconds, they are
// reported as incompatible. A transitive check that still has versions to compare after 4 seconds
// fails with error 50002.
//
// A subject's name is limited to 255 bytes. A Protobuf file may have 10,000 declarations, and a
// JSON schema 10,000 subschemas. The patterns of a JSON schema may have 64 KiB.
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
//
// A lookup or a registration finds a subject's version also if the client has reordered JSON keys,
// respelled numbers or inlined Avro references. A version that the default context lacks is
// searched under the same name in the other contexts, oldest context first.
//
// # Validation
//
// A new schema is validated, unless the config validateNewSchemas is false. If that config is not
// set, validation is also skipped if the subject's latest version would fail it, so a schema from
// another registry can evolve. Avro schemas may have comments, which a registration drops. An Avro
// field's default may be a value of the record that encloses the field. Avro's Java parser reads
// such a schema only if it does not validate defaults.
package registry
