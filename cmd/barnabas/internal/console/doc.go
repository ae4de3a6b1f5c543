// Package console implements the web console of "barnabas console" and "barnabas start --console".
//
// The console is an ordinary Kafka client, so ACLs apply to it and it works with Apache Kafka. Only
// fault injection and the log of repairs use the broker's process. The page in web/ polls one JSON
// view (view_*.go) at a time. Views read cached samples of the cluster, which expire more slowly the
// larger they are, so the load on the brokers does not grow with the number of open pages.
//
// Requests go to single brokers, routed by the console's own metadata. A stalled broker therefore
// leaves a gap and a warning in a view, where a client's retries would stall the whole view.
package console
