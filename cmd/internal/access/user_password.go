package access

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

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/config"
	"barnabas/net/textfile"
)

const userCreateHelp = `Generates a password, creates the user and writes NAME.client.properties, which only you can read.
Java clients can use the file as it is, and barnabas commands take it with --command-config.

With --if-not-exists, a user that exists keeps its password, and no file is written. To set a known
password whether or not the user exists, use "user password --create".
`

const userPasswordHelp = `Generates a new password and writes it to NAME.client.properties, as "user create" does. Open
connections stay open, but the old password no longer authenticates. Brokers do not reveal a
password, so the command prints it as a change even if it is the same.
`

// passwordFlags select the source of a user's password and the client properties file to write.
type passwordFlags struct {
	change.Flags
	file   string // the password is its first line
	prompt bool
	out    string
}

func (f *passwordFlags) register(p *cli.Program, flags *pflag.FlagSet) {
	f.Register(p, flags)
	flags.StringVar(&f.file, "password-file", "", "read the password from the first line of this `file`; - for stdin")
	flags.BoolVar(&f.prompt, "prompt", false, "prompt for the password")
	flags.StringVar(&f.out, "out", "", "client properties `file` to write (default: NAME.client.properties)")
}

// errUserIsKept ends a command successfully, without a change.
var errUserIsKept = errors.New("the user is kept as it is")

func prepareUserCreate(p *cli.Program, flags *pflag.FlagSet) func() int {
	ifNotExists := flags.Bool("if-not-exists", false, "succeed if the user already exists")
	return prepareSetPassword(p, "barnabas user create", flags, func(name string, exists bool) error {
		switch {
		case exists && *ifNotExists:
			return errUserIsKept
		case exists:
			return fmt.Errorf("user %s already exists; change its password with barnabas user password", cli.SafeName(name))
		}
		return nil
	})
}

func prepareUserPassword(p *cli.Program, flags *pflag.FlagSet) func() int {
	create := flags.Bool("create", false, "create the user if it does not exist")
	return prepareSetPassword(p, "barnabas user password", flags, func(name string, exists bool) error {
		if !exists && !*create {
			return fmt.Errorf("user %s does not exist; create it with barnabas user create", cli.SafeName(name))
		}
		return nil
	})
}

// passwordDifference returns the difference that a new password makes.
func passwordDifference(name string, exists bool) change.Difference {
	if exists {
		return change.Difference{Action: change.Set, Resource: change.Named("user", name), Setting: "password"}
	}
	return change.Of(change.Create, change.Named("user", name))
}

// prepareSetPassword prepares a command that checks precondition, sets a user's password and writes
// the client properties file.
func prepareSetPassword(p *cli.Program, path string, flags *pflag.FlagSet, precondition func(name string, exists bool) error) func() int {
	var f passwordFlags
	f.register(p, flags)
	return func() int {
		if flags.NArg() != 1 {
			return p.FailUsage(path, cli.Usagef("specify exactly one user"))
		}
		name := flags.Arg(0)
		if err := errors.Join(f.Load(), f.resolveOutputFile(name)); err != nil {
			return p.FailUsage(path, err)
		}
		password, err := f.readPassword(p)
		if err != nil {
			return p.Fail(path, err)
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		credentials, err := describeCredentials(s, name)
		exists := len(credentials) > 0
		if err == nil {
			err = precondition(name, exists)
		}
		if errors.Is(err, errUserIsKept) {
			p.Logf("user %s already exists; its password was neither compared nor changed, and %s was not written", cli.SafeName(name), f.out)
			return cli.ExitOK
		}
		if err != nil {
			return p.Fail(path, err)
		}
		var properties []byte
		code := f.Run(path, change.Plan{Steps: []change.Step{{
			Differences: []change.Difference{passwordDifference(name, exists)},
			Validate: func() (err error) {
				properties, err = f.clientProperties(name, password)
				return err
			},
			Apply: func() error { return setPassword(p, s, f.out, properties, name, password, exists) },
		}}})
		if code != cli.ExitOK || f.IsDryRun {
			return code
		}
		p.Logf("wrote the client properties, including the password, to %s", f.out)
		if !exists && lacksAuthorizer(s) {
			p.Logf("warning: ACLs are off, so user %s may do everything, including changing other users; "+
				"start the brokers with --tls --acls, or set authorizer.class.name", cli.SafeName(name))
		}
		return cli.ExitOK
	}
}

// lacksAuthorizer reports whether the broker says that it does not enforce ACLs.
func lacksAuthorizer(s *client.Session) bool {
	m := matchAllACLs()
	m.ResourceType = kmsg.ACLResourceTypeCluster // keeps the response small
	response, err := m.RequestWith(s.Ctx, s.Client)
	return err == nil && response.ErrorCode == kerr.SecurityDisabled.Code
}

// fileSafeName matches user names that can be part of a file name.
var fileSafeName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._@-]*$`)

func (f *passwordFlags) resolveOutputFile(name string) error {
	switch {
	case f.out != "":
	case fileSafeName.MatchString(name):
		f.out = name + ".client.properties"
	default:
		return cli.Usagef("user name %s cannot be used as a file name; specify --out", cli.SafeName(name))
	}
	if f.prompt && f.file != "" {
		return cli.Usagef("--prompt and --password-file cannot be used together")
	}
	return nil
}

// readPassword returns the password from the chosen source, or generates one. It is never a
// command-line argument, which other users could see.
func (f *passwordFlags) readPassword(p *cli.Program) (string, error) {
	var text string
	var err error
	switch {
	case f.prompt:
		text, err = promptPassword(p)
	case f.file == "-":
		text, err = readFirstLine(p.Stdin)
	case f.file != "":
		text, err = textfile.FirstLine(f.file)
	default:
		return rand.Text(), nil
	}
	if err != nil {
		return "", fmt.Errorf("could not read the password: %w", err)
	}
	if text == "" {
		return "", errors.New("the password is empty")
	}
	if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		p.Logf("warning: the password contains non-ASCII characters, which some clients encode differently")
	}
	return text, nil
}

// readFirstLine does not wait for the end of stdin, which may be a terminal.
func readFirstLine(stdin io.Reader) (string, error) {
	text := textfile.NewReader(textfile.Limit(stdin, "stdin", textfile.MaxBytes))
	line, err := bufio.NewReader(text).ReadBytes('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	return textfile.DecodeFirstLine(line)
}

// promptPassword reads a password from the terminal without echo.
func promptPassword(p *cli.Program) (string, error) {
	file, isFile := p.Stdin.(*os.File)
	if !p.Interactive || !isFile {
		return "", errors.New("cannot prompt without a terminal; use --password-file")
	}
	fmt.Fprint(p.Stderr, "password: ")
	text, err := term.ReadPassword(int(file.Fd()))
	fmt.Fprintln(p.Stderr)
	return string(text), err
}

// scramIterations is the iteration count for new credentials. It is the same for all users, so that
// an unauthenticated client cannot tell them apart.
const scramIterations = 4096

// upsertsFor returns a user's credentials for both SCRAM mechanisms.
func upsertsFor(name, password string) (upserts []kadm.UpsertSCRAM) {
	for _, m := range []kadm.ScramMechanism{kadm.ScramSha256, kadm.ScramSha512} {
		upserts = append(upserts, kadm.UpsertSCRAM{User: name, Mechanism: m, Iterations: scramIterations, Password: password})
	}
	return upserts
}

// setPassword writes the client properties before it changes the credentials, so that the new
// password cannot be lost. An existing file is replaced only after the broker has accepted the
// change.
func setPassword(p *cli.Program, s *client.Session, file string, properties []byte, name, password string, exists bool) error {
	next := file + ".new"
	if err := createSecretFile(next, properties); errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%s is left from an interrupted command, and its password may be in effect; "+
			"move it away, and repeat the command", next)
	} else if err != nil {
		return err
	}
	if err := alterUser(p, s, name, nil, upsertsFor(name, password)); err != nil {
		if change.IsOutcomeUnknown(err) {
			return fmt.Errorf("user %s: the new password may or may not be in effect; it is saved in %s: %w", cli.SafeName(name), next, err)
		}
		return errors.Join(fmt.Errorf("user %s: %w", cli.SafeName(name), err), os.Remove(next))
	}
	if err := os.Rename(next, file); err != nil {
		return change.PartialError{
			Applied: []change.Difference{passwordDifference(name, exists)},
			Cause:   fmt.Errorf("the new password is in effect, and saved in %s: %w", next, err),
		}
	}
	return nil
}

// createSecretFile writes a new file that only its owner may read.
func createSecretFile(path string, text []byte) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Close())
}

// clientProperties returns this command's connection settings with the user's credentials.
func (f *passwordFlags) clientProperties(name, password string) ([]byte, error) {
	if _, err := os.Lstat(f.out); err == nil {
		old, err := textfile.ReadBytes(f.out, textfile.MaxBytes)
		if err != nil || !bytes.HasPrefix(old, []byte(userFileHeader)) {
			return nil, fmt.Errorf("%s exists and was not written by this command; move it, or choose another file with --out", f.out)
		}
	}
	login := config.Login{Mechanism: "SCRAM-SHA-256", User: name, Password: password}
	var b bytes.Buffer
	b.WriteString(userFileHeader)
	write := func(name, value string) { fmt.Fprintf(&b, "%s=%s\n", name, cli.EscapeProperty(value)) }
	write("bootstrap.servers", strings.Join(f.Addresses(), ","))
	write("security.protocol", f.securityProtocol())
	write("sasl.mechanism", login.Mechanism)
	write("sasl.jaas.config", login.JAAS())
	for _, setting := range f.truststoreProperties() {
		write(setting[0], setting[1])
	}
	return b.Bytes(), nil
}

// userFileHeader is the first line of a generated file. A file without it is never overwritten.
const userFileHeader = "# Written by barnabas user.\n"

// securityProtocol returns the SASL protocol that matches this command's use of TLS.
func (f *passwordFlags) securityProtocol() string {
	if f.Security.TLS != nil {
		return string(config.SASLTLS)
	}
	return string(config.SASLPlaintext)
}

// truststoreProperties returns the properties that this command uses to verify brokers.
func (f *passwordFlags) truststoreProperties() (all [][2]string) {
	for _, name := range []string{
		"ssl.truststore.type", "ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.certificates", "ssl.endpoint.identification.algorithm",
	} {
		if value, given := f.Security.Properties[name]; given && f.Security.TLS != nil {
			all = append(all, [2]string{name, value})
		}
	}
	return all
}
