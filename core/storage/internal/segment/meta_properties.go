package segment

import (
	"fmt"
	"strconv"
	"strings"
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
	values, err := parseProperties(string(p))
	if err != nil {
		return m, err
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
	if m.ClusterID == "" {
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

// parseProperties parses NAME=VALUE lines as Java writes them, with backslash escapes and '#'
// comments. Continuation lines, which Java reads but never writes, are errors.
func parseProperties(text string) (map[string]string, error) {
	values := make(map[string]string)
	number := 0
	for line := range strings.Lines(text) {
		number++
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		if !ok {
			return nil, lineError(MetaPropertiesFile, number, line, "missing '='")
		}
		value, ok = unescapeProperty(strings.TrimSpace(value))
		if !ok {
			return nil, lineError(MetaPropertiesFile, number, line, "unsupported escape sequence")
		}
		values[strings.TrimSpace(name)] = value
	}
	return values, nil
}

// escapeProperty escapes the characters that are special in Java properties.
func escapeProperty(value string) string {
	var text strings.Builder
	for i := range len(value) {
		if strings.IndexByte(`\:=#! `, value[i]) >= 0 {
			text.WriteByte('\\')
		}
		text.WriteByte(value[i])
	}
	return text.String()
}

// unescapeProperty removes backslash escapes. It does not support escapes for characters other than
// printable ASCII.
func unescapeProperty(text string) (string, bool) {
	var value strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' {
			i++
			if i == len(text) || strings.IndexByte("utnrf", text[i]) >= 0 {
				return "", false
			}
		}
		value.WriteByte(text[i])
	}
	return value.String(), true
}
