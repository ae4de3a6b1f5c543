package main

import (
	_ "embed"
	"fmt"
	"os"
	"strings"

	"barnabas/core/api"
	"barnabas/core/protocol"
)

// clientsTable is the client compatibility matrix that cmd/barnabas/compat/clients/matrix/run
// generates. CI checks that it is current.
//
//go:embed testdata/fragments/clients.md
var clientsTable string

// differencesSection lists the intended differences from Apache Kafka. The tests of
// fuzz/differential check that the differential test excuses exactly these.
//
//go:embed testdata/fragments/differences.md
var differencesSection string

// applicationsSection lists the jobs of cmd/barnabas/compat/ecosystem.
//
//go:embed testdata/fragments/applications.md
var applicationsSection string

// protocolReference generates docs/PROTOCOL.md.
func protocolReference() string {
	served := make(map[int16]api.Spec)
	for _, row := range api.Table() {
		served[row.Key] = row
	}
	var b strings.Builder
	b.WriteString(generatedHeader + `# Protocol

Barnabas implements the protocol of Apache Kafka 4.4. The column "Served" has the versions of each request that a broker advertises
and supports. If a client sends another request or version, the broker closes the connection. The first comment of each file in ` + "`core/api`" + `
describes how the request is handled. ` + "`core/protocol/definitions`" + ` describes all requests and responses, including unsupported ones.

A controller listener serves the requests that nodes send each other (` + "`core/controller_listener.go`" + `). It also serves admin clients that
connect to controllers, as Kafka's tools do with ` + "`--bootstrap-controller`" + ` (` + "`core/controller_admin.go`" + `).

A broker forwards a request that the controller decides in an Envelope (KIP-590), with the client's principal and address. Only a
controller's listener serves Envelope, to principals with ClusterAction. The controller authorizes the embedded request, and a
request sent to it directly, as a broker would. See [SECURITY](SECURITY.md#requests-that-the-controller-decides).

`)
	fmt.Fprintf(&b, "## APIs\n\n%d of %d are served on broker listeners. Those of the quorum and the controller, such as Vote and Envelope, are served on controller listeners.\n\n", len(served), countAPIs(protocol.APIs))
	b.WriteString("| Key | API | Kafka 4.4 | Flexible from | Served | Notes |\n|---|---|---|---|---|---|\n")
	for row := range protocol.APIs {
		versions, flexible, answered := formatVersionRange(row.Min, row.Max), "never", ""
		if row.Flexible >= 0 {
			flexible = fmt.Sprint(max(row.Flexible, row.Min))
		}
		own, ok := served[row.Key]
		if ok {
			answered = versions
		}
		markdownRow(&b, fmt.Sprint(row.Key), row.Name, versions, flexible, answered, own.Notes)
	}
	b.WriteString("\n" + differencesSection)
	b.WriteString(`
## Extensions

Barnabas adds these tagged fields to Kafka's messages. Apache Kafka, its clients and earlier releases skip them.
A node [runs beside](OLDER.md) release 0.9 and later only.

` + extensionsTable())
	b.WriteString(`
## Records

Brokers write records into internal topics. These have Kafka's formats in all their versions: the metadata records, control
records and snapshots of ` + "`__cluster_metadata`" + `, and the keys and values of the topics below.

| Topic | Type | Record | Versions of the value |
|---|---|---|---|
`)
	for _, topic := range []protocol.InternalTopic{protocol.ConsumerOffsets, protocol.TransactionState, protocol.ShareGroupState} {
		for row := range topic.Types {
			markdownRow(&b, inlineCode(topic.String()), fmt.Sprint(row.Key), row.Name, formatVersionRange(row.Min, row.Max))
		}
	}
	b.WriteString(`
## Clients

This table shows which features work with which client. CI tests every row against the real binary (` + "`cmd/barnabas/compat/clients/matrix/run`" + `). An empty cell was not
tested, mostly because the client lacks the feature. kcat, which is librdkafka, has its own tests, with every combination of
acks, codec and idempotence (` + "`.ci/parts/40-kcat`" + `).

`)
	b.WriteString(clientsTable + "\n" + applicationsSection)
	return b.String()
}

// extensionsTable returns the table that core/protocol/generate writes.
func extensionsTable() string {
	table, err := os.ReadFile("../../core/protocol/testdata/extensions.md")
	if err != nil {
		panic(err)
	}
	return string(table)
}

func countAPIs(all func(func(protocol.API) bool)) (n int) {
	for range all {
		n++
	}
	return n
}

func formatVersionRange(minimum, maximum int16) string {
	if minimum == maximum {
		return fmt.Sprint(minimum)
	}
	return fmt.Sprintf("%d–%d", minimum, maximum)
}
