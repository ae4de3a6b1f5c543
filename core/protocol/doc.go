// Package protocol encodes and decodes Kafka's wire messages at every version that Kafka 4.4
// accepts: requests, responses, headers, KRaft metadata and control records, and the keys and
// values of the internal topics for groups, transactions and share groups. A message defined here
// is not necessarily served; package api advertises those that are.
//
// A constructor such as [NewFetchRequest] returns a [Message] with Kafka's defaults, and the codes in a
// response are of the type [Error]. Scenarios and workloads need little else.
//
// The *.gen.go files are generated from the definitions directory by the command in the generate
// directory. The bounds-checked [Reader], the [Writer] and a few field types are hand-written. Run
// `go generate` here after changing a definition; a test fails if the generated files are stale.
//
// # Notation
//
// Each text file defines one API (request and response), one record type of an internal topic (key
// and value), or one record or header. Its first line gives the kind:
//
//	api      KEY NAME VERSIONS [flexible VERSIONS] [advertised VERSIONS]
//	record   KEY NAME VERSIONS flexible VERSIONS    a metadata record; KEY is its record ID
//	control  KEY NAME VERSIONS flexible VERSIONS    a control record; KEY is its control type
//	internal TOPIC KEY NAME VERSIONS [flexible VERSIONS]
//	         a record of an internal topic; KEY is its type, and VERSIONS apply to the value
//	         (a key has only version 0)
//	data     NAME VERSIONS [flexible VERSIONS]      a message embedded in a bytes field
//	header   NAME VERSIONS flexible VERSIONS
//
// The line may end in "hot"; see Code below.
//
// VERSIONS is 3, 3-7 or 3+. "flexible" gives the versions with compact lengths and tagged fields,
// by default none. "advertised" is the range for ApiVersions, if it is wider than the decoded one.
//
// An api continues with the lines "request" and "response", and an internal record with "key" and
// "value". The fields follow those lines, or otherwise the first line. They are listed one per line
// in wire order, indented two spaces more than their parent:
//
//	NAME TYPE [VERSIONS] [null [VERSIONS]] [= DEFAULT] [tag NUMBER] [inflexible] [ignorable]
//	          [extension RELEASE]
//
//	TYPE        bool int8 int16 uint16 int32 uint32 int64 float64 string bytes records uuid,
//	            error (an int16 of type [Error]) or a struct name; the prefix [] makes an array
//	            of any of these except bytes and records
//	VERSIONS    the versions that have the field; by default all
//	null        the field is nullable in all its versions or the given ones (a struct: in all)
//	= DEFAULT   the value of an absent field: a number, true or null; by default 0, false,
//	            the empty string or the empty array
//	tag         the field is a tagged field from its first version on
//	inflexible  a string that keeps its non-compact length in flexible versions
//	ignorable   a value that the version cannot carry is dropped instead of causing an error
//	extension   Kafka lacks the field, and this release of Barnabas, such as 0.8, added it
//
// A struct's fields follow its first mention, and later mentions in the same file refer to the same
// struct. Struct names become Go type names, so they must be unique in this package. They are
// Kafka's names, prefixed with the message's name where two messages share one. # starts a comment.
//
// errors.txt lists the error codes as CODE NAME [retriable] : description. The definitions in the
// test directory generate test files and appear in no table.
//
// Tags from 50 on are extensions that only Barnabas sends and reads. Other peers skip them. Each
// needs its release and a comment, and so does a tagged field that is added to an extension's struct.
// The table in docs/PROTOCOL.md and the simulator's imitation of earlier releases follow from them.
//
// # Code
//
// Generated code has two forms. Messages marked hot get straight-line code: an encoder and a
// decoder that call the [Writer] and the [Reader]. All others get compact code: one method that
// drives a bidirectional coder (coder.go), which is much smaller and costs a few nanoseconds more
// per field. A test checks that the two forms are equivalent.
//
// # In Go
//
// Arrays are slices of values. In a nullable array or bytes field, nil is null and an empty slice
// is empty; elsewhere both mean empty. A string that is nullable in any version is a [NullString],
// whose zero value is null. A nullable struct is a pointer.
//
// Decoded strings are copies. Decoded bytes and records alias the input, and must be copied if they
// outlive the frame.
//
// Decoding into an existing hot message reuses the memory of its non-nullable arrays.
package protocol

//go:generate go run ./generate
