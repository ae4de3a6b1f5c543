// Package records implements "barnabas produce" and "barnabas consume".
//
// A Protobuf record names its message type by position. For a type that is nested after a map
// field, Java counts only the messages in the schema's text, whereas other clients also count the
// map's entry type. Both commands count as Java does, and consume counts the other way only if the
// record does not fit.
//
// A record holds a schema ID without its context. If the topic's subject has that ID in no context,
// consume uses the default context's schema, and looks for other readings in all contexts. produce
// warns if the ID that it writes would select another context's schema.
package records
