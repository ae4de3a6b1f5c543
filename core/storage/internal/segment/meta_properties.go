package segment

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"barnabas/core/config"
)

// MetaProperties identifies the cluster and node that own a log directory.
type MetaProperties struct {
	Version   int // Kafka writes 1
	ClusterID string
	NodeID    int32
	Directory [16]byte // all zeros if absent
}

// EncodeMetaProperties returns the contents of meta.properties. The cluster ID must be printable
// ASCII.
func EncodeMetaProperties(m MetaProperties) []byte {
	p := fmt.Appendf(nil, "version=%d\ncluster.id=%s\nnode.id=%d\n", m.Version, escapeProperty(m.ClusterID), m.NodeID)
	if m.Directory != ([16]byte{}) {
		p = fmt.Appendf(p, "directory.id=%s\n", encodeID(m.Directory))
	}
	return p
}

// DecodeMetaProperties decodes meta.properties of version 1 or later. The caller interprets the
// version. Errors: ErrInvalid, ErrVersion.
func DecodeMetaProperties(p []byte) (MetaProperties, error) {
	var m MetaProperties
	pairs, err := config.Properties(MetaPropertiesFile, string(p))
	if err != nil && !utf8.Valid(p) { // no user has saved this file, so another encoding is no remedy
		return m, fmt.Errorf("%s: %w: it has bytes that are not UTF-8", MetaPropertiesFile, ErrInvalid)
	}
	if err != nil {
		return m, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	values := make(map[string]string)
	for _, pair := range pairs {
		values[pair.Name] = strings.TrimRight(pair.Value, " \t\f")
	}
	m.Version, err = strconv.Atoi(values["version"])
	if err != nil {
		return m, propertyError(values, "version", "not a version")
	}
	if m.Version < 1 {
		return m, fmt.Errorf("%s: %w: %d", MetaPropertiesFile, ErrVersion, m.Version)
	}
	node, err := strconv.ParseInt(values["node.id"], 10, 32)
	if err != nil || node < 0 {
		return m, propertyError(values, "node.id", "not a node ID")
	}
	m.NodeID, m.ClusterID = int32(node), values["cluster.id"]
	// EncodeMetaProperties could not write a line end or a \u escape back.
	needsEscape := func(r rune) bool { return r == '\r' || r == '\n' || r > '~' && !bytes.ContainsRune(p, r) }
	if m.ClusterID == "" || strings.ContainsFunc(m.ClusterID, needsEscape) {
		return m, propertyError(values, "cluster.id", "not a cluster ID")
	}
	if text, ok := values["directory.id"]; ok {
		if m.Directory, ok = decodeID(text); !ok {
			return m, propertyError(values, "directory.id", "not a directory ID")
		}
	}
	return m, nil
}

func propertyError(values map[string]string, name, problem string) error {
	return fmt.Errorf("%s: %w: %s is %q, %s", MetaPropertiesFile, ErrInvalid, name, values[name], problem)
}

// escapeProperty escapes the characters that are special in Java properties.
func escapeProperty(value string) string {
	var text strings.Builder
	for i := range len(value) {
		if strings.IndexByte("\\:=#! \t\f", value[i]) >= 0 {
			text.WriteByte('\\')
		}
		text.WriteByte(value[i])
	}
	return text.String()
}
