package main

import (
	"fmt"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func clusterStep(r *rand.Rand) adminStep {
	node := pick[int32](r, -1, 1, 1, 7)
	switch r.IntN(7) {
	case 0:
		cluster := pick(r, "none", "own", "own", "other")
		return adminStep{fmt.Sprintf("api-versions cluster=%s node=%d", cluster, node), func(c *adminClient) string {
			return c.apiVersions(cluster, node)
		}}
	case 1:
		return adminStep{fmt.Sprint("unregister-controller ", node), func(c *adminClient) string {
			return errorName(call[*kmsg.UnregisterControllerResponse](c.session, 0, &kmsg.UnregisterControllerRequest{ControllerID: node}).ErrorCode)
		}}
	case 2:
		return adminStep{"unregister-broker 7", func(c *adminClient) string {
			return errorName(call[*kmsg.UnregisterBrokerResponse](c.session, 0, &kmsg.UnregisterBrokerRequest{BrokerID: 7}).ErrorCode)
		}}
	case 3:
		update := pick(r,
			kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: "metadata.version", MaxVersionLevel: 32 + int16(r.IntN(3))},
			kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: "share.version", MaxVersionLevel: int16(r.IntN(4))},
			kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: "unknown.version", MaxVersionLevel: 1})
		update.UpgradeType = pick[int8](r, 1, 2, 3)
		return adminStep{fmt.Sprintf("validate-feature %s=%d type=%d", update.Feature, update.MaxVersionLevel, update.UpgradeType), func(c *adminClient) string {
			return errorName(call[*kmsg.UpdateFeaturesResponse](c.session, 2, &kmsg.UpdateFeaturesRequest{
				TimeoutMillis: c.timeoutMillis(), ValidateOnly: true, FeatureUpdates: []kmsg.UpdateFeaturesRequestFeatureUpdate{update},
			}).ErrorCode)
		}}
	case 4:
		return adminStep{"update-topology-description", func(c *adminClient) string {
			req := &kmsg.StreamsGroupTopologyDescriptionUpdateRequest{Group: c.name("group"), MemberID: "member"}
			return errorName(call[*kmsg.StreamsGroupTopologyDescriptionUpdateResponse](c.session, 0, req).ErrorCode)
		}}
	case 5:
		return adminStep{"delete-group", func(c *adminClient) string {
			return errorName(call[*kmsg.DeleteGroupsResponse](c.session, 3, &kmsg.DeleteGroupsRequest{Groups: []string{c.name("group")}}).Groups[0].ErrorCode)
		}}
	}
	return adminStep{"authorized-operations", func(c *adminClient) string {
		cluster := call[*kmsg.DescribeClusterResponse](c.session, 2, &kmsg.DescribeClusterRequest{EndpointType: 1, IncludeClusterAuthorizedOperations: true})
		group := call[*kmsg.DescribeGroupsResponse](c.session, 5, &kmsg.DescribeGroupsRequest{
			Groups: []string{c.name("group")}, IncludeAuthorizedOperations: true,
		}).Groups[0]
		return fmt.Sprintf("cluster=%b group=%b", cluster.ClusterAuthorizedOperations, group.AuthorizedOperations)
	}}
}

// apiVersions returns the advertised versions and the feature levels. It omits kraft.version, which
// depends on how the directory was formatted.
func (c *adminClient) apiVersions(cluster string, node int32) string {
	req := &kmsg.ApiVersionsRequest{ClientSoftwareName: "differential", ClientSoftwareVersion: "1", NodeID: node}
	switch cluster {
	case "own":
		req.ClusterID = &call[*kmsg.DescribeClusterResponse](c.session, 0, &kmsg.DescribeClusterRequest{}).ClusterID
	case "other":
		req.ClusterID = &cluster
	}
	resp := callOn[*kmsg.ApiVersionsResponse](c.session, "versions", 5, req)
	c.disconnect("versions")
	lines := []string{errorName(resp.ErrorCode)}
	for _, api := range resp.ApiKeys {
		lines = append(lines, fmt.Sprintf("%s %d-%d", kmsg.NameForKey(api.ApiKey), api.MinVersion, api.MaxVersion))
	}
	for _, f := range resp.SupportedFeatures {
		lines = append(lines, fmt.Sprintf("supports %s %d-%d", f.Name, f.MinVersion, f.MaxVersion))
	}
	for _, f := range resp.FinalizedFeatures {
		if f.Name != "kraft.version" {
			lines = append(lines, fmt.Sprintf("%s=%d", f.Name, f.MaxVersionLevel))
		}
	}
	return sortedLines(lines)
}
