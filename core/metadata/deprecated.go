package metadata

import (
	"barnabas/core/protocol"
	"barnabas/core/quota"
)

// This file keeps former exported names compiling.

// Deprecated: Use FeatureELR.
const FeatureEligible = FeatureELR

// Deprecated: Use ClientEntity.
func LimitedBy(entity []protocol.QuotaEntity) (of quota.Entity, isClient bool) {
	return ClientEntity(entity)
}

// MetadataVersionMax is the highest metadata.version of release 0.4.
//
// Deprecated: Use FindFeature.
const MetadataVersionMax = 30
