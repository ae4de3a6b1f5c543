package topic

import (
	"fmt"
	"io"
	"slices"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

// tieredView is a partition's tiered storage state at its leader. It has -1 for what is unknown.
type tieredView struct {
	LocalStart  int64  `json:"local_start"`
	TieredEnd   int64  `json:"tiered_end"`
	LocalBytes  int64  `json:"local_bytes"`
	RemoteBytes int64  `json:"remote_bytes"`
	LagBytes    int64  `json:"upload_lag_bytes"`
	UploadError string `json:"upload_error,omitempty"`
}

// A leader that has not listed a partition's objects yet begins to when it is asked, and responds
// at once. It is asked again up to this often, with this delay.
const (
	listingPolls     = 20
	listingPollDelay = 100 * time.Millisecond
)

// fillTiered fetches the tiered storage state of the partitions that leader leads. Apache Kafka
// does not report it, and neither does a broker that denies the caller DescribeLogDirs.
func fillTiered(a *client.Conn, topics []topicView, leader int32) error {
	request := protocol.NewDescribeLogDirsRequest()
	request.Topics = nil
	led := make(map[topicPartition]*partitionView)
	for i := range topics {
		if !topics[i].hasTieredConfig() {
			continue
		}
		topic := protocol.DescribableLogDirTopic{Topic: topics[i].Topic}
		for _, view := range topics[i].Partitions {
			if view.Leader == leader {
				topic.Partitions = append(topic.Partitions, view.Partition)
				led[topicPartition{topic.Topic, view.Partition}] = view
			}
		}
		request.Topics = append(request.Topics, topic)
	}
	for polls := 0; len(led) > 0; polls++ {
		response, err := a.Request(request)
		if err != nil {
			return err
		}
		if isListing := applyTiered(response.(*protocol.DescribeLogDirsResponse), led); !isListing || polls == listingPolls {
			break
		}
		time.Sleep(listingPollDelay)
	}
	return nil
}

// applyTiered copies a response to the views, and reports whether a listing is still in progress.
func applyTiered(response *protocol.DescribeLogDirsResponse, led map[topicPartition]*partitionView) (isListing bool) {
	for _, dir := range response.Results {
		for _, topic := range dir.Topics {
			for _, row := range topic.Partitions {
				view, s := led[topicPartition{topic.Name, row.PartitionIndex}], row.Tiered
				if view == nil || s == nil {
					continue
				}
				view.Tiered = &tieredView{s.LocalStart, s.TieredEnd, row.PartitionSize, s.RemoteBytes, s.LagBytes, s.UploadError}
				isListing = isListing || s.RemoteBytes < 0 && s.UploadError == ""
			}
		}
	}
	return isListing
}

// hasTieredConfig reports whether the topic sets remote.storage.enable, which has no broker default.
func (t *topicView) hasTieredConfig() bool { return t.Configs["remote.storage.enable"] != "" }

func (t *topicView) hasTieredState() bool {
	return slices.ContainsFunc(t.Partitions, func(p *partitionView) bool { return p.Tiered != nil })
}

const tieredColumns = "\tLOCAL-BYTES\tREMOTE-BYTES\tUPLOAD-LAG"

// writeColumns writes the cells of tieredColumns. v may be nil.
func (v *tieredView) writeColumns(table io.Writer) {
	if v == nil {
		fmt.Fprint(table, "\t-\t-\t-")
		return
	}
	fmt.Fprintf(table, "\t%d\t%s\t%s", v.LocalBytes, cli.NumberOr(v.RemoteBytes, "-"), cli.NumberOr(v.LagBytes, "-"))
	if v.UploadError != "" {
		fmt.Fprintf(table, "\tuploads are stalled: %s", cli.EscapeControls(v.UploadError))
	}
}
