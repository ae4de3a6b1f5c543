// Package console implements the web console of "barnabas console" and "barnabas start --console".
//
// The console is an ordinary Kafka client, so ACLs apply to it and it works with Apache Kafka. Only
// fault injection and the log of repairs use the broker's process. The page in web/ polls one JSON
// view (view_*.go) at a time. Views read cached samples of the cluster, which expire more slowly the
// larger they are, so the load on the brokers does not grow with the number of open pages.
//
// Requests go to single brokers, routed by the console's own metadata. A stalled broker therefore
// leaves a gap and a warning in a view, where a client's retries would stall the whole view.
//
// Beside a broker, the console reads records within about a sixteenth of memory.max.bytes, plus one
// fetched batch. With a budget of 256 MiB, it searches 2 MiB of each value, and decodes values of
// up to 2 MiB of JSON or about 9,000 Protobuf messages, with schemas of up to about 300 KB. In a
// process of its own, the limits are up to 16 times as high. A search reads at most 16 MiB of a
// value, and pauses after 50 matches. A record's own page shows about 1 MiB each of its key, value and
// headers, and downloads are streamed.
//
// Events are differences between samples, so repairs by brokers in other processes can be missed.
// Charts keep ten minutes, and the timeline keeps 200 events of each kind.
//
// A console that only --dev has enabled sends no requests before its first visit.
package console
