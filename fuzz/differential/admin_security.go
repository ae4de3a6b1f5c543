package main

import (
	"fmt"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func (c *adminClient) principal() *string { return kmsg.StringPtr("User:" + c.name("user")) }

func aclStep(r *rand.Rand) adminStep {
	host := pick(r, "*", "192.0.2.1", "192.0.2.0/24", "192.0.2.9/24", "2001:db8::/32", "192.0.2.0/33", "a/b", "")
	pattern := pick(r, kmsg.ACLResourcePatternTypeLiteral, kmsg.ACLResourcePatternTypePrefixed, kmsg.ACLResourcePatternTypeMatch)
	permission := pick(r, kmsg.ACLPermissionTypeAllow, kmsg.ACLPermissionTypeDeny)
	if r.IntN(4) == 0 {
		return change(fmt.Sprint("delete-acls ", pattern, " ", permission), func(c *adminClient) int16 {
			return call[*kmsg.DeleteACLsResponse](c.session, 3, &kmsg.DeleteACLsRequest{Filters: []kmsg.DeleteACLsRequestFilter{{
				ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: kmsg.StringPtr(c.name("topic")), ResourcePatternType: pattern,
				Principal: c.principal(), Operation: kmsg.ACLOperationAny, PermissionType: permission,
			}}}).Results[0].ErrorCode
		}, (*adminClient).describeACLs)
	}
	if pattern == kmsg.ACLResourcePatternTypeMatch { // Kafka closes the connection
		pattern = kmsg.ACLResourcePatternTypeLiteral
	}
	return change(fmt.Sprintf("create-acl %v %v host=%q", pattern, permission, host), func(c *adminClient) int16 {
		return call[*kmsg.CreateACLsResponse](c.session, 3, &kmsg.CreateACLsRequest{Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: c.name("topic"), ResourcePatternType: pattern,
			Principal: *c.principal(), Host: host, Operation: kmsg.ACLOperationRead, PermissionType: permission,
		}}}).Results[0].ErrorCode
	}, (*adminClient).describeACLs)
}

func (c *adminClient) describeACLs() string {
	resp := call[*kmsg.DescribeACLsResponse](c.session, 3, &kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny, Principal: c.principal(),
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	lines := []string{"describe: " + errorName(resp.ErrorCode)}
	for _, resource := range resp.Resources {
		for _, a := range resource.ACLs {
			lines = append(lines, fmt.Sprint(resource.ResourceName, " ", resource.ResourcePatternType, " ", a.PermissionType, " ", a.Host))
		}
	}
	return sortedLines(lines)
}

func quotaStep(r *rand.Rand) adminStep {
	op := kmsg.AlterClientQuotasRequestEntryOp{
		Key:   pick(r, "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "unknown"),
		Value: pick(r, 1000, 1000, 0.5, 0, -1), Remove: r.IntN(4) == 0,
	}
	return change(fmt.Sprintf("alter-quota %s=%v remove=%t", op.Key, op.Value, op.Remove), func(c *adminClient) int16 {
		return call[*kmsg.AlterClientQuotasResponse](c.session, 1, &kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: kmsg.StringPtr(c.name("user"))}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{op},
		}}}).Entries[0].ErrorCode
	}, func(c *adminClient) string {
		var lines []string
		for _, entry := range call[*kmsg.DescribeClientQuotasResponse](c.session, 1, &kmsg.DescribeClientQuotasRequest{
			Components: []kmsg.DescribeClientQuotasRequestComponent{{EntityType: "user", Match: kmsg.StringPtr(c.name("user"))}},
		}).Entries {
			for _, v := range entry.Values {
				lines = append(lines, fmt.Sprint(v.Key, "=", v.Value))
			}
		}
		return sortedLines(lines)
	})
}

func credentialStep(r *rand.Rand) adminStep {
	mechanism, iterations := pick[int8](r, 1, 1, 2, 2, 0), pick[int32](r, 0, 0, 4096, 4096, 8192, 4095, 16385)
	return change(fmt.Sprintf("alter-credential mechanism=%d iterations=%d", mechanism, iterations), func(c *adminClient) int16 {
		req := &kmsg.AlterUserSCRAMCredentialsRequest{}
		if iterations == 0 {
			req.Deletions = []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: c.name("user"), Mechanism: mechanism}}
		} else {
			req.Upsertions = []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{
				Name: c.name("user"), Mechanism: mechanism, Iterations: iterations, Salt: []byte("salt"), SaltedPassword: make([]byte, 32*max(mechanism, 1)),
			}}
		}
		return call[*kmsg.AlterUserSCRAMCredentialsResponse](c.session, 0, req).Results[0].ErrorCode
	}, func(c *adminClient) string {
		user := call[*kmsg.DescribeUserSCRAMCredentialsResponse](c.session, 0, &kmsg.DescribeUserSCRAMCredentialsRequest{
			Users: []kmsg.DescribeUserSCRAMCredentialsRequestUser{{Name: c.name("user")}},
		}).Results[0]
		lines := []string{"describe: " + errorName(user.ErrorCode)}
		for _, info := range user.CredentialInfos {
			lines = append(lines, fmt.Sprintf("mechanism=%d iterations=%d", info.Mechanism, info.Iterations))
		}
		return sortedLines(lines)
	})
}
