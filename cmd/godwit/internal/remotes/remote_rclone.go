package remotes

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/crypto/ssh"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/chars"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// importedRemote is the result of converting one section of an rclone configuration.
type importedRemote struct {
	section string
	// remote is nil if the section was skipped, in which case notes explains why.
	remote *pb.Remote
	notes  []string
}

// A fileReader reads a key file referenced by a configuration.
type fileReader func(name string) (string, error)

// rcloneConfig holds each section's options, by section name.
type rcloneConfig struct {
	sections map[string]map[string]string
	readFile fileReader
}

// parseRclone converts an rclone configuration to remotes, using readFile to read the key files it references. Notes
// and errors never contain secrets.
func parseRclone(text string, readFile fileReader) ([]importedRemote, error) {
	if strings.Contains(text, "RCLONE_ENCRYPT_V") {
		return nil, cli.Usagef("rclone configuration is encrypted; use: rclone config show | godwit remote import -")
	}
	c := rcloneConfig{sections: map[string]map[string]string{}, readFile: readFile}
	var all []importedRemote
	var options map[string]string
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		key, value, isOption := strings.Cut(line, "=")
		switch {
		case line == "" || line[0] == '#' || line[0] == ';':
		case line[0] == '[' && line[len(line)-1] == ']':
			name := strings.TrimSpace(line[1 : len(line)-1])
			if options = c.sections[name]; options == nil {
				options = map[string]string{}
				c.sections[name] = options
				all = append(all, importedRemote{section: name})
			}
		case isOption && options != nil:
			options[strings.TrimSpace(key)] = unquote(strings.TrimSpace(value))
		default:
			return nil, cli.Usagef("line %d: expected [NAME] or an option within a section; is this an rclone configuration file?", i+1)
		}
	}
	for i := range all {
		c.convert(&all[i])
	}
	return all, nil
}

// unquote removes the quotes that rclone puts around values that contain quotes or begin or end
// with blanks.
func unquote(value string) string {
	for _, quote := range []string{"`", `"""`} {
		if inner, found := strings.CutPrefix(value, quote); found && strings.HasSuffix(inner, quote) {
			return strings.TrimSuffix(inner, quote)
		}
	}
	return value
}

func (c rcloneConfig) convert(out *importedRemote) {
	s, err := c.section(out.section, 0)
	name := strings.Trim(strings.Map(func(r rune) rune {
		if chars.Only(string(r), "_-") {
			return r
		}
		return '-'
	}, out.section), "_-")
	_, taken := c.sections[name]
	collides := taken && name != out.section
	switch {
	case err != nil:
		out.notes = []string{err.Error()}
	case place.CheckRemoteName(name) != nil || collides:
		out.notes = []string{"remote names may contain only letters, digits, hyphens and underscores; rename the section"}
	default:
		s.remote.Name = name
		if name != out.section {
			s.notes = append(s.notes, "named "+name)
		}
		out.remote = s.remote
		out.notes = s.notes
	}
}

// rcloneSection is a section being converted. Options are removed from it as they are consumed.
type rcloneSection struct {
	options map[string]string
	remote  *pb.Remote
	notes   []string
	// err is the first error that caused the section to be skipped.
	err error
}

// maxAliases is the maximum length of an alias chain.
const maxAliases = 16

func (c rcloneConfig) section(name string, aliases int) (*rcloneSection, error) {
	s := &rcloneSection{options: maps.Clone(c.sections[name]), remote: &pb.Remote{}}
	switch kind := s.take("type"); kind {
	case "s3":
		s.s3()
	case "sftp":
		s.sftp(c.readFile)
	case "ftp":
		s.ftp()
	case "http":
		s.web()
	case "webdav":
		s.webdav()
	case "azureblob":
		s.azure(c.readFile)
	case "google cloud storage", "gcs":
		s.google(c.readFile)
	case "local":
		s.remote.Url = place.FileURL("/")
		s.notes = []string{"paths are relative to /, not to the current folder"}
	case "alias":
		return c.alias(s.take("remote"), aliases+1)
	case "":
		return nil, errors.New("section has no type")
	default:
		return nil, fmt.Errorf("unsupported remote type %.30q; use 'rclone serve webdav' to access it", kind)
	}
	maps.DeleteFunc(s.options, func(key, value string) bool { return value == "" || slices.Contains(irrelevantRcloneKeys, key) })
	if len(s.options) > 0 {
		s.notes = append(s.notes, "ignored options: "+strings.Join(slices.Sorted(maps.Keys(s.options)), ", "))
	}
	return s, s.err
}

// irrelevantRcloneKeys are options that rclone writes automatically or that have no counterpart.
var irrelevantRcloneKeys = []string{"description", "shell_type", "md5sum_command", "sha1sum_command", "location_constraint", "no_check_bucket", "key_use_agent"}

// alias converts the target of an alias: a local path, or a path in another section.
func (c rcloneConfig) alias(target string, aliases int) (*rcloneSection, error) {
	name, path, _ := strings.Cut(target, ":")
	switch {
	case strings.HasPrefix(target, "/"):
		return &rcloneSection{remote: &pb.Remote{Url: place.FileURL(strings.TrimSuffix(target, "/") + "/")}}, nil
	case aliases > maxAliases:
		return nil, errors.New("alias cycle detected")
	case c.sections[name] == nil || name == target:
		return nil, errors.New("alias must refer to an absolute path or another section")
	}
	s, err := c.section(name, aliases)
	if err != nil {
		return nil, fmt.Errorf("alias target was skipped: %w", err)
	}
	root := s.remote.GetUrl()
	if strings.HasPrefix(path, "/") && remote.IsHome(root) {
		if root = strings.TrimSuffix(root, "~/"); !place.SchemeOf(root).SSH {
			root += "/" // a double slash makes an FTP path absolute
		}
	}
	if path != "" && !strings.HasSuffix(path, "/") {
		path += "/"
	}
	url, e := remote.Join(root, path)
	if e != nil {
		return nil, errors.New(e.Message)
	}
	s.remote.Url = url
	return s, nil
}

func (s *rcloneSection) take(key string) string {
	value := s.options[key]
	delete(s.options, key)
	return value
}

func (s *rcloneSection) takeBool(key string) bool {
	value, _ := strconv.ParseBool(s.take(key)) // rclone rejects other values
	return value
}

func (s *rcloneSection) skip(format string, args ...any) {
	if s.err == nil {
		s.err = fmt.Errorf(format, args...)
	}
}

// refuse marks the section as skipped if it sets any of the given options. Ignoring these options is not safe, because
// godwit would then access different data than rclone does.
func (s *rcloneSection) refuse(keys ...string) {
	for _, key := range keys {
		if value := s.take(key); value != "" && value != "false" {
			s.skip("unsupported option %s", key)
		}
	}
}

// virtualProviders are the providers that require virtual-hosted-style addressing. rclone uses it for them even if the
// section does not ask for it.
var virtualProviders = []string{"Alibaba", "HuaweiOBS", "Netease", "RackCorp", "TencentCOS"}

func (s *rcloneSection) s3() {
	s.refuse("sse_customer_key", "sse_customer_key_base64", "v2_auth", "role_arn", "version_at", "shared_credentials_file")
	settings := &pb.S3Settings{
		Endpoint:      s.take("endpoint"),
		Region:        s.take("region"),
		RequesterPays: s.takeBool("requester_pays"),
	}
	s.remote.Url = "s3://"
	s.remote.S3 = settings
	secret := &pb.RemoteSecret{
		AccessKeyId:     s.take("access_key_id"),
		SecretAccessKey: s.take("secret_access_key"),
		SessionToken:    s.take("session_token"),
	}
	fromEnvironment := s.takeBool("env_auth")
	provider := s.take("provider")
	switch {
	case secret.GetAccessKeyId()+secret.GetSecretAccessKey() != "":
		s.remote.Secret = secret
		fromEnvironment = false
	case fromEnvironment:
		settings.Profile = s.take("profile")
		s.notes = append(s.notes, "using credentials from the AWS settings")
	default:
		settings.Unsigned = true
	}
	switch {
	case settings.GetEndpoint() != "" && !strings.Contains(settings.GetEndpoint(), "://"):
		settings.Endpoint = "https://" + settings.GetEndpoint()
	case settings.GetEndpoint() != "":
	case provider != "AWS" && provider != "":
		s.skip("section has no endpoint")
	case !fromEnvironment && strings.HasPrefix(settings.GetRegion(), "cn-"):
		settings.Endpoint = "https://s3." + settings.GetRegion() + ".amazonaws.com.cn"
	case !fromEnvironment:
		settings.Endpoint = "https://s3.amazonaws.com"
	}
	if s.options["force_path_style"] != "" {
		settings.Addressing = map[bool]string{true: "path", false: "virtual"}[s.takeBool("force_path_style")]
	}
	if slices.Contains(virtualProviders, provider) { // rclone ignores force_path_style for them
		settings.Addressing = "virtual"
	}
	if s.take("server_side_encryption")+s.take("sse_kms_key_id") != "" {
		s.remote.ReadOnly = true
		s.notes = append(s.notes, "imported as read-only because remotes cannot request server-side encryption; see --s3-header")
	}
	if s.options["acl"] == "private" { // the S3 default
		s.take("acl")
	}
}

// server returns a section's host and port. If the section has no port, it uses defaultPort, which may be empty.
func (s *rcloneSection) server(defaultPort string) string {
	host := strings.Trim(s.take("host"), "[]")
	port := cmp.Or(s.take("port"), defaultPort)
	if host == "" {
		s.skip("section has no host")
	}
	return strings.TrimSuffix(net.JoinHostPort(host, port), ":")
}

// login sets the user and the password.
func (s *rcloneSection) login() {
	s.remote.User = cmp.Or(s.take("user"), s.remote.GetUser())
	if obscured := s.take("pass"); obscured != "" {
		password, ok := reveal(obscured)
		if !ok {
			s.skip("password was not encoded with 'rclone obscure'")
		}
		s.remote.Secret = &pb.RemoteSecret{Password: password}
	}
}

func (s *rcloneSection) sftp(readFile fileReader) {
	s.refuse("ssh", "socks_proxy", "http_proxy")
	s.remote.Url = "sftp://" + s.server("") + "/~/"
	s.login()
	key := strings.ReplaceAll(s.take("key_pem"), `\n`, "\n")
	if file := s.take("key_file"); key == "" && file != "" && !s.takeBool("key_use_agent") {
		var err error
		if key, err = readFile(file); err != nil {
			s.skip("%v", err)
		}
	}
	switch {
	case key == "":
	case checkPrivateKey(key) != nil:
		s.notes = append(s.notes, "skipped private key: passphrase-protected or unknown format; use ssh-agent")
		s.take("key_file_pass")
	default:
		s.remote.Secret = &pb.RemoteSecret{PrivateKey: key}
	}
}

func checkPrivateKey(key string) error {
	if _, err := ssh.ParsePrivateKey([]byte(key)); err != nil {
		return cli.Usagef("--secret-file: private key is passphrase-protected or has an unsupported format")
	}
	return nil
}

func (s *rcloneSection) ftp() {
	s.refuse("socks_proxy", "http_proxy")
	implicit := s.takeBool("tls")
	explicit := s.takeBool("explicit_tls")
	switch {
	case implicit:
		s.remote.Url = "ftps://" + s.server("") + "/"
	case explicit:
		s.remote.Url = "ftps://" + s.server("21") + "/"
	default:
		s.remote.Url = "ftp://" + s.server("") + "/"
	}
	s.login()
}

func (s *rcloneSection) web() {
	url, userinfo := place.CutLogin(s.take("url"))
	if !place.SchemeOf(url).TakesHTTPOptions() {
		s.skip("section has no http:// or https:// URL")
	}
	user, password, _ := strings.Cut(userinfo, ":")
	s.remote.Url = strings.TrimSuffix(url, "/") + "/"
	s.remote.User = user
	if password != "" {
		s.remote.Secret = &pb.RemoteSecret{Password: password}
	}
}

func (s *rcloneSection) webdav() {
	s.refuse("bearer_token_command", "unix_socket")
	if strings.HasPrefix(s.take("vendor"), "sharepoint") {
		s.skip("SharePoint authentication is not supported")
	}
	s.web()
	_, rest, _ := strings.Cut(s.remote.GetUrl(), "://")
	s.remote.Url = map[bool]string{false: "webdav://", true: "webdavs://"}[place.SchemeOf(s.remote.GetUrl()).TLS] + rest
	s.login()
	if token := s.take("bearer_token"); token != "" {
		s.remote.User = ""
		s.remote.Secret = &pb.RemoteSecret{Token: token}
	}
}

// obscureKey is the fixed, public key with which rclone obscures passwords.
const obscureKey = "\x9c\x93\x5b\x48\x73\x0a\x55\x4d\x6b\xfd\x7c\x63\xc8\x86\xa9\x2b\xd3\x90\x19\x8e\xb8\x12\x8a\xfb\xf4\xde\x16\x2b\x8b\x95\xf6\x38"

// reveal decodes an obscured password, which is the Base64 encoding of an initialization vector followed by the AES-CTR
// ciphertext. Text that was not obscured nearly always decodes to invalid UTF-8.
func reveal(obscured string) (password string, ok bool) {
	data, err := base64.RawURLEncoding.DecodeString(obscured)
	block, keyErr := aes.NewCipher([]byte(obscureKey))
	if err != nil || keyErr != nil || len(data) < aes.BlockSize {
		return "", false
	}
	plain := data[aes.BlockSize:]
	cipher.NewCTR(block, data[:aes.BlockSize]).XORKeyStream(plain, plain)
	return string(plain), utf8.Valid(plain) && !strings.ContainsFunc(string(plain), chars.Unprintable)
}
