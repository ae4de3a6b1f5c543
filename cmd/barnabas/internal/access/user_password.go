package main

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"unicode"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/term"

	"barnabas/core/config"
	"barnabas/net/textfile"
)

const userCreateHelp = `Makes up a password, makes the user, and writes NAME.client.properties. That file has everything a client needs: Java's
clients take it as it is, and the commands of this program with --command-config. Only you may read it.
`

const userPasswordHelp = `Makes up a new password and writes it into NAME.client.properties, as user create does. Clients that are connected stay
so. From then on nobody logs in with the old password.
`

// passwordFlags say which password a user gets, and where it is written.
type passwordFlags struct {
	clusterFlags
	file string // its first line is the password
	ask  bool
	out  string
}

func (f *passwordFlags) declare(p *program, flags *pflag.FlagSet) {
	f.declareBrokers(p, flags)
	flags.StringVar(&f.file, "password-file", "", "take the password from the first line of this `file`, or from - (stdin)")
	flags.BoolVar(&f.ask, "ask", false, "ask for the password")
	flags.StringVar(&f.out, "out", "", "the `file` to write for clients (default NAME.client.properties)")
}

func prepareUserCreate(p *program, flags *pflag.FlagSet) func() int {
	return p.givesPassword("barnabas user create", flags, func(name string, has []kadm.CredInfo) error {
		if len(has) > 0 {
			return fmt.Errorf("there is a user %s; barnabas user password gives a new password", plainWord(name))
		}
		return nil
	})
}

func prepareUserPassword(p *program, flags *pflag.FlagSet) func() int {
	return p.givesPassword("barnabas user password", flags, func(name string, has []kadm.CredInfo) error {
		if len(has) == 0 {
			return fmt.Errorf("there is no user %s; barnabas user create makes one", plainWord(name))
		}
		return nil
	})
}

// givesPassword prepares a command that gives a user a password, if may allows it, and writes the client's file.
func (p *program) givesPassword(path string, flags *pflag.FlagSet, may func(name string, has []kadm.CredInfo) error) func() int {
	var f passwordFlags
	f.declare(p, flags)
	return func() int {
		if flags.NArg() != 1 {
			return p.misused(path, usagef("name one user"))
		}
		name := flags.Arg(0)
		if err := errors.Join(f.check(), f.findFile(name)); err != nil {
			return p.misused(path, err)
		}
		password, err := f.password(p)
		if err != nil {
			return p.failed(path, err)
		}
		s, err := f.open()
		if err != nil {
			return p.failed(path, err)
		}
		defer s.close()
		has, err := s.passwordsOf(name)
		if err == nil {
			err = may(name, has)
		}
		if err != nil {
			return p.failed(path, err)
		}
		if err := p.introduce(s, &f, name, password); err != nil {
			return p.failed(path, err)
		}
		p.say("%s has what a client needs, with the password", f.out)
		if len(has) == 0 && s.lacksAuthorizer() {
			p.say("warning: ACLs are off, so user %s may do everything, including changing other users; "+
				"start the brokers with --tls --acls, or set authorizer.class.name", plainWord(name))
		}
		return exitDone
	}
}

// lacksAuthorizer reports whether the broker says that it does not enforce ACLs.
func (s *session) lacksAuthorizer() bool {
	m := allACLs()
	m.ResourceType = kmsg.ACLResourceTypeCluster // keeps the response small
	response, err := m.RequestWith(s.ctx, s.Client)
	return err == nil && response.ErrorCode == kerr.SecurityDisabled.Code
}

// simpleNames can be a part of the name of a file.
var simpleNames = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._@-]*$`)

func (f *passwordFlags) findFile(name string) error {
	switch {
	case f.out != "":
	case simpleNames.MatchString(name):
		f.out = name + ".client.properties"
	default:
		return usagef("no file can be called like user %s: name one with --out", plainWord(name))
	}
	if f.ask && f.file != "" {
		return usagef("--ask and --password-file: take one of them")
	}
	return nil
}

// password returns the one that is given, or makes one up. It is never an argument: others see those.
func (f *passwordFlags) password(p *program) (string, error) {
	var text string
	var err error
	switch {
	case f.ask:
		text, err = p.askPassword()
	case f.file == "-":
		var in *bufio.Reader
		if in, err = textfile.NewReader(p.stdin); err == nil {
			text, err = in.ReadString('\n')
		}
		if errors.Is(err, io.EOF) {
			err = nil
		}
	case f.file != "":
		text, err = textfile.FirstLine(f.file)
	default:
		return rand.Text(), nil
	}
	if err != nil {
		return "", fmt.Errorf("could not read the password: %w", err)
	}
	text, _, _ = strings.Cut(text, "\n")
	text = strings.TrimSuffix(text, "\r")
	if text == "" {
		return "", errors.New("the password is empty")
	}
	if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		p.say("warning: the password has characters that are not ASCII, and some clients write them in another way")
	}
	return text, nil
}

// askPassword asks the one who sits at the terminal.
func (p *program) askPassword() (string, error) {
	file, isFile := p.stdin.(*os.File)
	if !p.asks || !isFile {
		return "", errors.New("nobody can be asked here: take --password-file")
	}
	fmt.Fprint(p.stderr, "password: ")
	text, err := term.ReadPassword(int(file.Fd()))
	fmt.Fprintln(p.stderr)
	return string(text), err
}

// userIterations is how often the passwords are hashed that we give. All users look alike to who does not log in.
const userIterations = 4096

// introduce writes the file first: a password that nobody has is of no use. If the user can't be had, the old file is back.
func (p *program) introduce(s *session, f *passwordFlags, name, password string) error {
	text, err := f.clientText(name, password)
	if err != nil {
		return err
	}
	next := f.out + ".new"
	if err := writeSecret(next, text); err != nil {
		return err
	}
	var given []kadm.UpsertSCRAM
	for _, m := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		given = append(given, kadm.UpsertSCRAM{User: name, Mechanism: m, Iterations: userIterations, Password: password})
	}
	if err := s.alterUser(name, nil, given); err != nil {
		if errors.As(err, new(errUnanswered)) {
			return fmt.Errorf("user %s: nobody knows whether the password counts now; it is in %s: %w", plainWord(name), next, err)
		}
		return errors.Join(fmt.Errorf("user %s: %w", plainWord(name), err), os.Remove(next))
	}
	return os.Rename(next, f.out)
}

// writeSecret writes a new file that only its owner may read.
func writeSecret(path string, text []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Close())
}

// clientText is what a client of the user needs: how we are connected, with the user's name and password.
func (f *passwordFlags) clientText(name, password string) ([]byte, error) {
	if _, err := os.Lstat(f.out); err == nil {
		old, err := os.ReadFile(f.out)
		if err != nil || !bytes.HasPrefix(old, []byte(userFileBegins)) {
			return nil, fmt.Errorf("%s is there, and was not written for a user: move it away, or name another file with --out", f.out)
		}
	}
	login := config.Login{Mechanism: "SCRAM-SHA-256", User: name, Password: password}
	var b bytes.Buffer
	b.WriteString(userFileBegins)
	write := func(name, value string) { fmt.Fprintf(&b, "%s=%s\n", name, propertyValue(value)) }
	write("bootstrap.servers", strings.Join(f.addresses(), ","))
	write("security.protocol", f.protocolOfUsers())
	write("sasl.mechanism", login.Mechanism)
	write("sasl.jaas.config", login.JAAS())
	for _, setting := range f.trust() {
		write(setting[0], setting[1])
	}
	return b.Bytes(), nil
}

// userFileBegins is the first line. A file that begins otherwise is somebody else's, and stays.
const userFileBegins = "# Written by barnabas user.\n"

// protocolOfUsers is how a client of the user connects: as we do, and it says who it is.
func (f *passwordFlags) protocolOfUsers() string {
	if f.security.tls != nil {
		return string(config.SASLTLS)
	}
	return string(config.SASLPlaintext)
}

// trust returns the settings by which we know the brokers.
func (f *passwordFlags) trust() (all [][2]string) {
	for _, name := range []string{
		"ssl.truststore.type", "ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.certificates", "ssl.endpoint.identification.algorithm",
	} {
		if value, given := f.security.settings[name]; given && f.security.tls != nil {
			all = append(all, [2]string{name, value})
		}
	}
	return all
}
