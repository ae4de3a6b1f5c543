package kafkaenv

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"barnabas/core/config"
	"barnabas/net/textfile"
)

const (
	prefix        = "KAFKA_"
	bitnamiPrefix = "KAFKA_CFG_"
)

// Config is what the variables configure.
type Config struct {
	Pairs        []config.Pair // in increasing order of precedence
	ClusterID    string        // "" if none is given
	NewClusterID string        // applies only without ClusterID, and only to a new data directory
	Users        []config.User // SCRAM users to create
	Warnings     []config.Warning
}

// ClusterIDOf returns the cluster ID that a data directory must have, or "" for any.
func (c Config) ClusterIDOf(dataDir string) string {
	if _, err := os.Stat(filepath.Join(dataDir, "meta.properties")); c.ClusterID == "" && errors.Is(err, os.ErrNotExist) {
		return c.NewClusterID
	}
	return c.ClusterID
}

// Machine describes where the broker runs.
type Machine struct {
	Environ  []string
	Hostname string
	Root     string // prepended to the fixed directories of the images; "" outside tests
}

// reader holds the state of one translation.
type reader struct {
	Machine
	Config
	file      []config.Pair     // from the config file, which the variables override
	unread    map[string]string // the variables that no rule has consumed yet
	isBitnami bool
	errs      []error
}

// Read translates the variables. file holds the pairs of the config file, if any.
func Read(m Machine, file []config.Pair) (Config, error) {
	r := &reader{Machine: m, file: file, unread: make(map[string]string)}
	for _, variable := range m.Environ {
		name, value, _ := strings.Cut(variable, "=")
		if name == "CLUSTER_ID" || strings.HasPrefix(name, prefix) && !isIrrelevant(name, value) {
			r.unread[name] = value
			r.isBitnami = r.isBitnami || strings.HasPrefix(name, bitnamiPrefix)
		}
	}
	for _, name := range []string{"KAFKA_CLUSTER_ID", "KAFKA_KRAFT_CLUSTER_ID", "CLUSTER_ID"} {
		if id := strings.TrimSpace(r.take(name)); id != "" {
			r.ClusterID = id
		}
	}
	r.readConfigs()
	r.readAddressConfigs()
	r.completeListeners()
	r.readStores()
	r.readFormatOptions()
	r.readUsers()
	if slices.ContainsFunc(r.Users, func(u config.User) bool { return config.HasPlaceholder(u.Password, nil) }) {
		r.errs = append(r.errs, errors.New("the password of a SCRAM user contains a config provider placeholder, which is resolved only in configs"))
	}
	r.reportUnread()
	if r.value("zookeeper.connect") != "" && r.value("controller.quorum.voters") == "" {
		r.Warnings = append(r.Warnings, "ZooKeeper is not used, so this broker is a cluster of its own; "+
			"to join other brokers, set controller.quorum.voters")
	}
	return r.Config, errors.Join(r.errs...)
}

// irrelevantPrefixes start the variables that configure Java, logging or an image's scripts.
var irrelevantPrefixes = []string{
	"KAFKA_JMX_", "KAFKA_LOG4J_", "KAFKA_TOOLS_LOG4J_", "KAFKA_HOME", "KAFKA_VERSION", "KAFKA_ENABLE_KRAFT",
	"KAFKA_CLIENT_LISTENER_NAME", "KAFKA_SKIP_KRAFT_STORAGE_INIT",
}

// isIrrelevant reports whether a variable says nothing about the broker. Package jaas reads the
// JAAS file in KAFKA_OPTS.
func isIrrelevant(name, value string) bool {
	isServiceLink := len(config.Environment([]string{"BARNABAS_" + strings.TrimPrefix(name, prefix) + "=" + value})) == 0
	return isServiceLink || strings.HasSuffix(name, "_OPTS") || hasAnyPrefix(name, irrelevantPrefixes)
}

func hasAnyPrefix(s string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(s, p) })
}

// RestoreSeparators finishes the conversion of a variable's name, in which each underscore has
// become a dot: three stand for a dash, and two for an underscore.
func RestoreSeparators(name string) string {
	return strings.NewReplacer("...", "-", "..", "_").Replace(name)
}

// configName returns the config that a variable sets.
func configName(variable string) string {
	rest, isBitnami := strings.CutPrefix(variable, bitnamiPrefix)
	if !isBitnami {
		rest = strings.TrimPrefix(variable, prefix)
	}
	name := RestoreSeparators(strings.ToLower(strings.ReplaceAll(rest, "_", ".")))
	if isBitnami { // that image recognizes these two listener names without the double underscore
		name = strings.NewReplacer(".sasl.ssl.", ".sasl_ssl.", ".sasl.plaintext.", ".sasl_plaintext.").Replace(name)
	}
	return name
}

// isKafkaConfig reports whether config.Parse knows the name, with or without an effect.
func isKafkaConfig(name string) bool {
	return config.HasEffect(config.ResourceBroker, name) || slices.Contains(config.IgnoredConfigs(), name) ||
		hasAnyPrefix(name, []string{"listener.name.", "config.providers.", "zookeeper."})
}

// readConfigs consumes the variables that name a config. KAFKA_CFG_NAME overrides KAFKA_NAME.
func (r *reader) readConfigs() {
	for _, isBitnami := range []bool{false, true} {
		for _, variable := range slices.Sorted(maps.Keys(r.unread)) {
			if name := configName(variable); strings.HasPrefix(variable, bitnamiPrefix) == isBitnami && isKafkaConfig(name) {
				r.set(name, unescape(r.take(variable)), variable)
			}
		}
	}
}

// unescape resolves backslashes, because the images write each value to a properties file.
func unescape(value string) string {
	if pairs, err := config.Properties("", "name="+value); err == nil && len(pairs) == 1 {
		return pairs[0].Value
	}
	return value // several lines, such as PEM
}

// take consumes a variable and returns its value, or "".
func (r *reader) take(variable string) string {
	value := r.unread[variable]
	delete(r.unread, variable)
	if !utf8.ValidString(value) {
		r.errs = append(r.errs, fmt.Errorf("%s is not UTF-8; convert its value to UTF-8", variable))
	}
	return value
}

// takeSecret is take for a variable whose value may instead be in the file that NAME_FILE names.
func (r *reader) takeSecret(variable string) string {
	value := r.take(variable)
	if path := r.take(variable + "_FILE"); path != "" {
		return r.readFile(path, variable+"_FILE")
	}
	return value
}

// readFile returns the text of a file that a variable refers to, without its final line ends.
func (r *reader) readFile(path, variable string) string {
	text, err := textfile.Read(path)
	if err != nil {
		r.errs = append(r.errs, fmt.Errorf("%s: %w", variable, err))
	}
	return strings.TrimRight(text, "\r\n")
}

func (r *reader) set(name, value, variable string) {
	r.Pairs = append(r.Pairs, config.Pair{Name: name, Value: value, Origin: config.Origin{Source: config.FromEnvironment, Name: variable}})
}

// setDefault sets a config unless it has a value already or the new one is empty.
func (r *reader) setDefault(name, value, variable string) {
	if value != "" && r.value(name) == "" {
		r.set(name, value, variable)
	}
}

// find returns the pair that is in effect for a config, or the zero pair.
func (r *reader) find(name string) (found config.Pair) {
	for _, p := range slices.Concat(r.file, r.Pairs) {
		if p.Name == name {
			found = p
		}
	}
	return found
}

func (r *reader) value(name string) string { return strings.TrimSpace(r.find(name).Value) }

// splitList splits at commas and blanks, and also at semicolons, as Bitnami's image does.
func splitList(list string) []string {
	return strings.Fields(strings.NewReplacer(",", " ", ";", " ").Replace(list))
}
