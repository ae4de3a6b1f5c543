package s3

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"github.com/minio/minio-go/v7"

	"barnabas/core/env"
)

const (
	notS3       = "; check that remote.log.storage.s3.endpoint is an S3 server"
	checkKeys   = "; check remote.log.storage.s3.access.key.id and remote.log.storage.s3.secret.access.key, or the AWS_ variables"
	checkRegion = "; check remote.log.storage.s3.region"
	checkToken  = "; the temporary credentials are invalid or have expired"
	checkBucket = "; create the bucket, or correct remote.log.storage.url"

	// maxMessageRunes bounds the text that a server can put into the log.
	maxMessageRunes = 300
)

// ErrArchived is the env.ErrStoreDenied for an object whose storage class does not allow reads.
var ErrArchived = fmt.Errorf("%w", env.ErrStoreDenied)

// denials maps the error codes that an operator has to fix to their remedies.
var denials = map[string]string{
	"AccessDenied": "; the credentials need s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject " +
		"for remote.log.storage.url",
	"InvalidAccessKeyId":                 checkKeys,
	"SignatureDoesNotMatch":              checkKeys,
	"ExpiredToken":                       checkToken,
	"InvalidToken":                       checkToken,
	"NoSuchBucket":                       checkBucket,
	"InvalidBucketName":                  checkBucket,
	"AuthorizationHeaderMalformed":       checkRegion,
	"IllegalLocationConstraintException": checkRegion,
	"InvalidRegion":                      checkRegion,
	"PermanentRedirect":                  checkRegion,
	"RequestTimeTooSkewed":               "; correct this machine's clock",
	"InvalidObjectState":                 "; restore the object, and remove the bucket's lifecycle rule that archives objects",
}

// serverCode returns the error code in the response's body, or "" if it has none. minio-go derives
// a code from the status in that case, so that any 404 would be NoSuchKey.
func serverCode(err error) string {
	if response := minio.ToErrorResponse(err); response.XMLName.Local == "Error" {
		return response.Code
	}
	return ""
}

// classify converts an error to one of those that env.Store documents. The text has no secrets.
func (c *Client) classify(err error) error {
	if err == nil || err == env.ErrNotExist {
		return err
	}
	class, text, remedy := env.ErrStoreUnavailable, err.Error(), ""
	response := minio.ToErrorResponse(err)
	var request *url.Error
	role, hasNoKeys := errors.AsType[roleError](err)
	switch code, status := serverCode(err), response.StatusCode; {
	case hasNoKeys && role.isTransient:
		text = "no keys from the IAM role: " + text
	case hasNoKeys:
		class, text = env.ErrStoreDenied, "no keys from the IAM role: "+text
		remedy = "; attach a role, or set remote.log.storage.s3.credentials=keys"
	case code != "":
		text, remedy = fmt.Sprintf("%s (HTTP %d): %s", code, status, strings.TrimSuffix(response.Message, ".")), denials[code]
		if remedy == checkRegion && response.Region != "" {
			text += "; the bucket is in " + response.Region
		}
		if remedy != "" {
			class = env.ErrStoreDenied
		}
	case status != 0:
		text = fmt.Sprintf("HTTP %d without an S3 error code", status)
		if status < http.StatusInternalServerError {
			remedy = notS3
		}
	case errors.As(err, &request):
		text = request.Err.Error() // without the URL, since the caller names the object
	}
	if response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden {
		class = env.ErrStoreDenied
	}
	if serverCode(err) == "InvalidObjectState" {
		class = ErrArchived
	}
	text = strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, c.keys.redact(text))
	return fmt.Errorf("%w: bucket %s at %s: %.*s%s", class, c.options.Bucket, c.options.Endpoint.Host, maxMessageRunes, text, remedy)
}
