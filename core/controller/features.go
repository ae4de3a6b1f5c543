package controller

import (
	"errors"
	"fmt"
	"strings"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// The upgrade types of UpdateFeatures.
const (
	upgrade         int8 = 1
	safeDowngrade   int8 = 2 // a downgrade that loses no metadata
	unsafeDowngrade int8 = 3
)

// KRaft describes the feature kraft.version. The quorum implements it, because its level is stored
// in control records of the metadata log.
type KRaft struct {
	Level int16
	// Check returns an error if the quorum cannot change to the level now.
	Check func(level int16) error
}

// UpdateFeatures changes feature levels atomically. raise is the kraft.version that the quorum must
// adopt before the records are appended, or 0.
func (c *Controller) UpdateFeatures(m *protocol.UpdateFeaturesRequest, kraft KRaft) (
	records []protocol.Record, raise int16, response *protocol.UpdateFeaturesResponse,
) {
	response = protocol.NewUpdateFeaturesResponse()
	wanted := make(map[string]int16)
	for _, u := range m.FeatureUpdates {
		if _, twice := wanted[u.Feature]; twice {
			response.ErrorCode, response.ErrorMessage = protocol.ErrInvalidRequest, protocol.String(u.Feature+" appears twice in the request")
			return nil, 0, response
		}
		wanted[u.Feature] = u.MaxVersionLevel
	}
	version := c.image.Features.At(metadata.FeatureMetadata)
	if v, changes := wanted[metadata.FeatureMetadata]; changes {
		version = v
	}
	var failures []string
	for i := range m.FeatureUpdates {
		u := &m.FeatureUpdates[i]
		if err := c.checkFeature(u, kraft, version); err != nil {
			failures = append(failures, fmt.Sprintf("cannot set %s to %d: %v", u.Feature, u.MaxVersionLevel, err))
			continue
		}
		response.Results = append(response.Results, protocol.UpdatableFeatureResult{Feature: u.Feature})
		switch {
		case u.Feature == metadata.FeatureELR && u.MaxVersionLevel > 0:
			records = append(append(records, versioned(0, &protocol.FeatureLevelRecord{Name: u.Feature, FeatureLevel: u.MaxVersionLevel})), c.clusterMinISRRecords()...)
		case u.Feature != metadata.FeatureKRaft:
			records = append(records, versioned(0, &protocol.FeatureLevelRecord{Name: u.Feature, FeatureLevel: u.MaxVersionLevel}))
		case u.MaxVersionLevel != kraft.Level:
			raise = u.MaxVersionLevel
		}
	}
	if len(failures) > 0 {
		response.ErrorCode, response.ErrorMessage, response.Results = protocol.ErrInvalidUpdateVersion, protocol.String(strings.Join(failures, "; ")), nil
	}
	if len(failures) > 0 || m.ValidateOnly {
		return nil, 0, response
	}
	return records, raise, response
}

// checkFeature validates one feature update. version is the metadata.version after the request.
func (c *Controller) checkFeature(u *protocol.FeatureUpdateKey, kraft KRaft, version int16) error {
	f, known := metadata.FindFeature(u.Feature)
	was, upgradeType := c.image.Features.At(u.Feature), u.UpgradeType
	if u.Feature == metadata.FeatureKRaft {
		was, f.Max = kraft.Level, max(f.Max, kraft.Level)
	}
	if u.AllowDowngrade { // the field of version 0
		upgradeType = safeDowngrade
	}
	switch level := u.MaxVersionLevel; {
	case upgradeType < upgrade || upgradeType > unsafeDowngrade:
		return fmt.Errorf("unknown upgrade type %d", upgradeType)
	case !known && was == 0:
		return errors.New("unknown feature")
	case !known && level > was: // a feature that Kafka left in the metadata
		return fmt.Errorf("only levels up to %d are supported", was)
	case known && (level < f.Min || level > f.Max):
		return fmt.Errorf("only levels %d to %d are supported", f.Min, f.Max)
	case level < was && upgradeType == upgrade:
		return fmt.Errorf("the current level is %d, and lowering it requires a downgrade", was)
	case level > was && upgradeType != upgrade:
		return fmt.Errorf("the current level is %d, and raising it requires an upgrade", was)
	case level == was:
		return nil
	case u.Feature == metadata.FeatureMetadata && level < was:
		return checkDowngrade(was, level)
	case level > was && level == f.Max && version < f.MinMetadataVersion:
		return fmt.Errorf("it requires metadata.version %d", f.MinMetadataVersion)
	}
	if u.Feature == metadata.FeatureKRaft {
		if err := kraft.Check(u.MaxVersionLevel); err != nil {
			return err
		}
	}
	return c.checkBrokerSupport(u.Feature, u.MaxVersionLevel)
}

// checkDowngrade returns an error if the older metadata.version cannot represent all records of the
// current one.
func checkDowngrade(was, version int16) error {
	for v := was; v > version; v-- {
		if metadata.ChangesRecords(v) {
			return fmt.Errorf("the metadata may contain records that require version %d", v)
		}
	}
	return nil
}

// checkBrokerSupport returns an error if a registered broker does not support the level.
func (c *Controller) checkBrokerSupport(feature string, level int16) error {
	for id, b := range c.image.Brokers.All {
		if level > 0 && !supportsFeature(b.Features, feature, level) {
			return fmt.Errorf("broker %d does not support that level", id)
		}
	}
	return nil
}

func supportsFeature(features []protocol.BrokerFeature, name string, level int16) bool {
	for _, f := range features {
		if f.Name == name {
			return f.MinSupportedVersion <= level && level <= f.MaxSupportedVersion
		}
	}
	return false
}

// checkRegisteredFeatures returns an error if a registering broker does not support one of the
// cluster's feature levels. The first release reports no features, and may join any cluster that it
// has served.
func (c *Controller) checkRegisteredFeatures(features []protocol.BrokerFeature) error {
	for _, f := range metadata.Features() {
		if level := c.image.Features.At(f.Name); len(features) > 0 && level > 0 && !supportsFeature(features, f.Name, level) {
			return fmt.Errorf("the cluster's %s is %d", f.Name, level)
		}
	}
	return nil
}
