package krb5

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"

	"barnabas/net/textfile"
)

// Config is the Kerberos configuration of this process.
type Config struct {
	*config.Config
	TicketCache string // the default one
	keytab      string // likewise
	profile     profile
}

const defaultConfigFile = "/etc/krb5.conf"

func getenv(environ []string, name string) (value string) {
	for _, variable := range environ {
		if rest, ok := strings.CutPrefix(variable, name+"="); ok {
			value = rest
		}
	}
	return value
}

// LoadConfig reads the file that KAFKA_OPTS names, or else those in KRB5_CONFIG, or else
// /etc/krb5.conf if it exists.
func LoadConfig(environ []string) (*Config, error) {
	paths := filepath.SplitList(getenv(environ, "KRB5_CONFIG"))
	for option := range strings.FieldsSeq(getenv(environ, "KAFKA_OPTS")) {
		if path, ok := strings.CutPrefix(strings.Trim(option, `"'`), "-Djava.security.krb5.conf="); ok {
			paths = []string{strings.Trim(path, `"'`)}
		}
	}
	if len(paths) == 0 {
		if _, err := os.Stat(defaultConfigFile); !errors.Is(err, fs.ErrNotExist) {
			paths = []string{defaultConfigFile}
		}
	}
	p := profile{}
	for _, path := range paths {
		if err := p.read(path, nil); err != nil {
			return nil, fmt.Errorf("cannot read krb5.conf: %w", err)
		}
	}
	c, err := p.config()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", strings.Join(paths, ", "), err)
	}
	cache := cmp.Or(getenv(environ, "KRB5CCNAME"), p.libdefault("default_ccache_name"), "/tmp/krb5cc_%{uid}")
	home, _ := os.UserHomeDir()
	keytab := cmp.Or(p.libdefault("default_keytab_name"), filepath.Join(home, "krb5.keytab")) // as in Java
	expand := strings.NewReplacer("%{uid}", strconv.Itoa(os.Getuid())).Replace
	return &Config{c, expand(cache), expand(keytab), p}, nil
}

// profile holds the values of krb5.conf in the order of the files.
type profile map[relation][]string

type relation struct{ section, subsection, name string }

func (p profile) libdefault(name string) string {
	return cmp.Or(p[relation{"libdefaults", "", name}]...)
}

// read adds a file. includedBy lists the files that are being read.
func (p profile) read(path string, includedBy []string) error {
	if slices.Contains(includedBy, path) {
		return fmt.Errorf("%s includes itself", path)
	}
	text, err := textfile.ReadWithComments(path)
	if err != nil {
		return err
	}
	var section string
	var nesting []string
	for i, line := range strings.Split(text, "\n") {
		name, value, isRelation := strings.Cut(line, "=")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		if name == "" || name[0] == '#' || name[0] == ';' {
			continue
		}
		if err := textfile.CheckLine(i+1, line); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		switch {
		case name[0] == '[':
			section, _, _ = strings.Cut(name[1:], "]")
			nesting = nil
		case name[0] == '}':
			nesting = nesting[:max(len(nesting)-1, 0)]
		case !isRelation:
			if err := p.include(name, append(includedBy, path)); err != nil {
				return err
			}
		case value == "" && section == "realms" && len(nesting) == 0, strings.HasPrefix(value, "{"):
			nesting = append(nesting, name)
		default:
			key := relation{section, strings.Join(nesting, " "), name}
			p[key] = append(p[key], strings.Trim(value, `"`))
		}
	}
	return nil
}

// includedName matches the files that includedir reads, which excludes editors' backups.
var includedName = regexp.MustCompile(`^([\w-]+|[^.].*\.conf)$`)

// include follows the line if it is an include or includedir directive.
func (p profile) include(line string, includedBy []string) error {
	directive := strings.Fields(line)[0]
	path := strings.TrimSpace(line[len(directive):])
	switch directive {
	case "include":
		return p.read(path, includedBy)
	case "includedir":
		entries, err := os.ReadDir(path)
		for _, e := range entries {
			if err == nil && !e.IsDir() && includedName.MatchString(e.Name()) {
				err = p.read(filepath.Join(path, e.Name()), includedBy)
			}
		}
		return err
	}
	return nil
}

func (p profile) config() (*config.Config, error) {
	c := config.New()
	d := &c.LibDefaults
	d.DefaultRealm = p.libdefault("default_realm")
	usesDNS := strings.ToLower(cmp.Or(p.libdefault("dns_lookup_kdc"), p.libdefault("dns_fallback")))
	d.DNSLookupKDC = !slices.Contains([]string{"false", "no", "n", "off", "nil", "0"}, usesDNS)
	if limit, err := strconv.Atoi(p.libdefault("udp_preference_limit")); err == nil {
		d.UDPPreferenceLimit = max(limit, 1)
	}
	if text := p.libdefault("clockskew"); text != "" {
		skew, err := time.ParseDuration(text)
		if err != nil {
			skew, err = time.ParseDuration(text + "s")
		}
		if err != nil || skew <= 0 {
			return nil, fmt.Errorf("clockskew = %q is not a positive number of seconds", text)
		}
		d.Clockskew = skew
	}
	permitted := permittedEnctypes(cmp.Or(p.libdefault("permitted_enctypes"), "DEFAULT"))
	if len(permitted) == 0 {
		return nil, errors.New("permitted_enctypes has no AES encryption type, and others are not supported")
	}
	d.PermittedEnctypeIDs, d.DefaultTktEnctypeIDs, d.DefaultTGSEnctypeIDs = permitted, permitted, permitted
	for key, values := range p {
		switch {
		case key.section == "domain_realm":
			c.DomainRealm[strings.ToLower(key.name)] = values[0]
		case key.section == "realms" && key.name == "kdc":
			realm := config.Realm{Realm: key.subsection}
			for _, address := range splitAddresses(values) {
				if _, _, err := net.SplitHostPort(address); err != nil {
					address = net.JoinHostPort(strings.Trim(address, "[]"), "88")
				}
				realm.KDC = append(realm.KDC, address)
			}
			c.Realms = append(c.Realms, realm)
		}
	}
	return c, nil
}

// splitAddresses returns the addresses in lines that may each have several, and a comment.
func splitAddresses(lines []string) (addresses []string) {
	for _, line := range lines {
		line, _, _ = strings.Cut(line, "#")
		addresses = append(addresses, strings.Fields(strings.ReplaceAll(line, ",", " "))...)
	}
	return addresses
}

// permittedEnctypes returns the AES types in a list such as "DEFAULT -aes128-cts".
func permittedEnctypes(list string) (permitted []int32) {
	for _, enctype := range []struct {
		id     int32
		family string
	}{
		{etypeID.AES256_CTS_HMAC_SHA1_96, "aes-sha1"},
		{etypeID.AES128_CTS_HMAC_SHA1_96, "aes-sha1"},
		{etypeID.AES256_CTS_HMAC_SHA384_192, "aes-sha2"},
		{etypeID.AES128_CTS_HMAC_SHA256_128, "aes-sha2"},
	} {
		isPermitted := false
		for word := range strings.FieldsSeq(strings.ReplaceAll(strings.ToLower(list), ",", " ")) {
			name := strings.TrimLeft(word, "+-")
			if name == "default" || name == "aes" || name == enctype.family || etypeID.ETypesByName[name] == enctype.id {
				isPermitted = word[0] != '-'
			}
		}
		if isPermitted {
			permitted = append(permitted, enctype.id)
		}
	}
	return permitted
}
