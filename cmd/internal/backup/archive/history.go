package archive

import "barnabas/core/metadata"

// FactsBroker is the ID that no node has, and whose dynamic configs hold the facts of
// core/internal/history.
const FactsBroker = "2147483647"

// HistoryOf identifies the history of a cluster, which keeps its ID through a recovery. It is the first
// producer ID, which each recovery raises by an amount that depends on the time. A cluster that was
// never recovered has the history "".
func HistoryOf(image *metadata.Image) string {
	id, _ := image.BrokerSetting(FactsBroker, "recovery.first.producer.id")
	return id
}
