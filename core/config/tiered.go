package config

import (
	"fmt"
	"slices"

	"barnabas/core/mutant"
)

const (
	tieredEnableConfig = "remote.log.storage.system.enable"
	tieredURLConfig    = "remote.log.storage.url"
	tieredTopicConfig  = "remote.storage.enable"
)

// HasTieredStorage reports whether tiered storage is enabled and has an object store.
func (s *Settings) HasTieredStorage() bool {
	return s.Bool(tieredEnableConfig) && s.String(tieredURLConfig) != ""
}

// S3Keys returns the configured S3 access key ID and secret, which are "" if not set.
func (s *Settings) S3Keys() (id, secret string) {
	const prefix = "remote.log.storage.s3."
	return s.get(prefix+"access.key.id", Password).text, s.get(prefix+"secret.access.key", Password).text
}

// warnTieredStorage warns if only one of the two configs that enable tiered storage is set. That is
// no error, because Kafka's config files name a plugin instead of a URL.
func (s *Settings) warnTieredStorage() []Warning {
	switch enabled, hasURL := s.Bool(tieredEnableConfig), s.String(tieredURLConfig) != ""; {
	case enabled && !hasURL:
		return []Warning{"tiered storage is off: set " + tieredURLConfig + " to s3://BUCKET/PREFIX or file:///DIRECTORY"}
	case hasURL && !enabled:
		return []Warning{"tiered storage is off: set " + tieredEnableConfig + "=true"}
	}
	return nil
}

// tieredConfigs are the topic configs that checkTiered validates against each other.
var tieredConfigs = []string{
	tieredTopicConfig, "remote.log.copy.disable", "cleanup.policy",
	"retention.ms", "retention.bytes", "local.retention.ms", "local.retention.bytes",
}

// AffectsTieredStorage reports whether CheckTiered depends on a topic config.
func AffectsTieredStorage(name string) bool { return slices.Contains(tieredConfigs, name) }

// IsTiered reports whether the topic has remote.storage.enable=true.
func (t TopicSettings) IsTiered() bool { return t.Bool(tieredTopicConfig) }

// CheckTiered returns an error if the topic's tiered storage configs conflict, by Kafka's rules.
// wasTiered is IsTiered before the change. A topic that is already tiered needs no object store on
// this node, so that its other configs can still be changed.
func (t TopicSettings) CheckTiered(wasTiered bool) error {
	if mutant.On(mutant.DisablingNeedsNoConsent) && !t.IsTiered() {
		return nil
	}
	switch {
	case !t.IsTiered() && wasTiered && !t.Bool("remote.log.delete.on.disable"):
		return fmt.Errorf("%s=false deletes the remote records, so it needs remote.log.delete.on.disable=true; "+
			"to keep them and stop uploading, set remote.log.copy.disable=true instead", tieredTopicConfig)
	case !t.IsTiered():
		return nil
	case !wasTiered && !t.broker.HasTieredStorage():
		return fmt.Errorf("%s=true needs tiered storage: start all nodes with %s=true and %s",
			tieredTopicConfig, tieredEnableConfig, tieredURLConfig)
	case slices.Contains(t.List("cleanup.policy"), "compact"):
		return fmt.Errorf("%s=true cannot be combined with cleanup.policy=compact", tieredTopicConfig)
	}
	if err := t.checkLocalRetention("retention.ms", t.Milliseconds); err != nil {
		return err
	}
	return t.checkLocalRetention("retention.bytes", t.Long)
}

// checkLocalRetention compares a retention config with its local counterpart.
func (t TopicSettings) checkLocalRetention(name string, value func(string) int64) error {
	const sameAsTotal, unlimited = -2, -1
	switch local, total := value("local."+name), value(name); {
	case local == sameAsTotal || local == total:
	case total >= 0 && (local == unlimited || local > total):
		return fmt.Errorf("local.%s=%d keeps more than %s=%d", name, local, name, total)
	case t.Bool("remote.log.copy.disable"):
		return fmt.Errorf("with remote.log.copy.disable=true, local.%s=%d must be -2 or equal to %s=%d", name, local, name, total)
	}
	return nil
}
