package s3

import (
	"net/url"
	"regexp"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// commercialRegion matches the regions whose hosts are in amazonaws.com, and those of China.
var commercialRegion = regexp.MustCompile(`^[a-z]{2}-[a-z]+-\d+$`)

// chooseAmazonHost derives the host from the region. minio-go would look the region up in a table,
// and use us-east-1 for one that is newer than the table.
func (c *Client) chooseAmazonHost() {
	o := c.options
	// By default, minio-go replaces an Amazon host with the dual-stack one, which the private DNS
	// names of an IPv4 VPC endpoint do not cover.
	isDualStack := o.DualStack || strings.Contains(o.Endpoint.Host, ".dualstack.")
	c.core.SetS3EnableDualstack(isDualStack)

	isSpecial := s3utils.IsAmazonFIPSEndpoint(*o.Endpoint) || s3utils.IsAmazonPrivateLinkEndpoint(*o.Endpoint)
	isDerivable := commercialRegion.MatchString(o.Region) && !strings.HasPrefix(o.Region, "cn-")
	if isSpecial || !isDerivable || strings.Contains(o.Bucket, ".") {
		return
	}
	host := "s3." + o.Region + ".amazonaws.com"
	if isDualStack {
		host = "s3.dualstack." + o.Region + ".amazonaws.com"
	}
	// This is minio-go's only way to override the table. It changes nothing but the host, has no
	// effect on other providers, and fails for a bucket with a dot.
	c.core.SetS3TransferAccelerate(host)
}

// addressingStyle says whether the bucket's name goes into the host or into the path.
func (c *Client) addressingStyle(url.URL, string) minio.BucketLookupType {
	if c.needsVirtualHost.Load() {
		return minio.BucketLookupDNS
	}
	return minio.BucketLookupAuto
}

// isPathStyleRejected reports whether the server demands virtual-hosted requests, with the code of
// Huawei OBS, Tencent COS or Alibaba OSS.
func isPathStyleRejected(err error) bool {
	code := serverCode(err)
	return code == "VirtualHostDomainRequired" || code == "PathStyleDomainForbidden" || code == "SecondLevelDomainForbidden"
}
