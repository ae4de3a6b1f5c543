package objectstore

import (
	"os"
	"strings"
	"testing"

	"barnabas/net/internal/s3"
)

func TestCheckConfig(t *testing.T) {
	dir := t.TempDir()
	if err := os.Symlink(dir, dir+"/link"); err != nil {
		t.Fatal(err)
	}
	const keys = " .s3.access.key.id=hunter2 .s3.secret.access.key=hunter2"
	for _, c := range []struct{ configs, want string }{
		{".url=s3://bucket" + keys, ""},
		{".url=s3://bucket/a/b/ .s3.endpoint=http://127.0.0.1:1/" + keys, ""},
		{".url=s3://bucket .s3.credentials=role", ""},
		{".url=file://DIR/user@host", ""},
		{".url=file://DIR/data-tiered log.dirs=DIR/data", ""},
		{".url=bucket .system.enable=false", ""},
		{".url=bucket", `got "bucket", want s3://BUCKET/PREFIX`},
		{".url=gs://bucket", "want s3://BUCKET/PREFIX"},
		{".url=s3:///prefix", "want s3://BUCKET/PREFIX"},
		{".url=file://relative/path", "three slashes"},
		{".url=file:///", "three slashes"},
		{".url=s3://id:hunter2", "not shown"},
		{".url=s3://id:hunter2@bucket", "must not contain credentials"},
		{".url=s3://id:hunter2/x%zz@bucket .system.enable=false", "must not contain credentials"},
		{".url=s3://bucket?secret=hunter2", "must not contain credentials"},
		{".url=s3://bucket .s3.endpoint=http://id:hunter2@127.0.0.1", "endpoint must not contain credentials"},
		{".url=s3://bucket .s3.endpoint=127.0.0.1:9000" + keys, "want https://HOST[:PORT]"},
		{".url=s3://bucket .s3.endpoint=http://127.0.0.1/bucket" + keys, "without a path"},
		{".url=s3://bucket .s3.region=" + keys, "region is empty"},
		{".url=s3://b" + keys, "invalid bucket name"},
		{".url=s3://bucket--usw2-az1--x-s3" + keys, "directory buckets"},
		{".url=s3://bucket/a/../b" + keys, "prefix"},
		{".url=s3://bucket", "has no keys"},
		{".url=s3://bucket .s3.secret.access.key=hunter2", "only one of"},
		{".url=s3://bucket .s3.credentials=role" + keys, "cannot be combined"},
		{".url=file://DIR/data log.dirs=DIR/data", "inside the data directory"},
		{".url=file://DIR/link/data/store log.dirs=DIR/data", "inside the data directory"},
	} {
		err := CheckConfig(parse(t, strings.Fields(strings.ReplaceAll(c.configs, "DIR", dir))...), noEnvironment)
		if (err == nil) != (c.want == "") || err != nil && (!strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("%s: got error %v, want %q and no secret", c.configs, err, c.want)
		}
	}
}

func TestConfiguredKeysReplaceAllVariables(t *testing.T) {
	getenv := func(name string) string { return name }
	for configs, want := range map[string]s3.Keys{
		"": {ID: "AWS_ACCESS_KEY_ID", Secret: "AWS_SECRET_ACCESS_KEY", SessionToken: "AWS_SESSION_TOKEN"},
		".s3.access.key.id=id .s3.secret.access.key=secret": {ID: "id", Secret: "secret"},
	} {
		if got, err := readKeys(parse(t, strings.Fields(configs)...), false, getenv); got != want || err != nil {
			t.Errorf("%q: got %+v and error %v, want %+v", configs, got, err, want)
		}
	}
}
