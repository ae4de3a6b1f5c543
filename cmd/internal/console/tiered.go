package console

import (
	"github.com/twmb/franz-go/pkg/kbin"
)

// tieredView is a partition's tiered storage state at its leader. It has -1 for what is unknown.
type tieredView struct {
	LocalStart  int64  `json:"local_start"`
	TieredEnd   int64  `json:"tiered_end"`
	RemoteBytes int64  `json:"remote_bytes"`
	LagBytes    int64  `json:"upload_lag_bytes"`
	UploadError string `json:"upload_error,omitempty"`
}

// tieredTag is the tagged field that holds a protocol.DescribeLogDirsTiered. kmsg does not know it.
const tieredTag = 63

// decodeTiered returns a replica's tiered storage state, or nil if the broker reports none.
func decodeTiered(replica *logDirReplica) (view *tieredView) {
	replica.UnknownTags.Each(func(tag uint32, value []byte) {
		r := kbin.Reader{Src: value}
		if tag != tieredTag || r.Uvarint() != 1 { // 1 marks a nullable struct as present
			return
		}
		if v := (tieredView{r.Int64(), r.Int64(), r.Int64(), r.Int64(), r.CompactString()}); r.Ok() {
			view = &v
		}
	})
	return view
}
