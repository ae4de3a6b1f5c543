package metadata

import (
	"strconv"
	"strings"
)

// MetadataVersionCordon is the first metadata.version that can record cordoned log directories.
const MetadataVersionCordon = 30

// IsCordoned reports whether a broker must get no new replicas (KIP-1066). A broker has one log
// directory, so any entry in cordoned.log.dirs cordons it. The dynamic config takes precedence over
// the registration, which records the static one.
func (i *Image) IsCordoned(broker int32) bool {
	if dirs, ok := i.BrokerSetting(strconv.Itoa(int(broker)), "cordoned.log.dirs"); ok {
		return strings.TrimSpace(dirs) != ""
	}
	b, ok := i.Brokers.Get(broker)
	return ok && len(b.Cordoned) > 0
}
