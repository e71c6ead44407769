// Package aws loads endpoints, regions and credentials from the same sources as the AWS CLI, and
// signs requests.
package aws

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/net/http/httpproxy"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	"gopkg.in/ini.v1"

	"godwit/internal/textfile"
)

// Settings are the AWS settings of a process, except for its credentials. They can be encoded as
// JSON.
type Settings struct {
	// Endpoint, Region and Addressing are "" if they are not set.
	Endpoint, Region, Addressing string
	// CABundle, if set, holds PEM certificates that replace the system roots.
	CABundle []byte
	// Proxy is the proxy configuration for AWS requests.
	Proxy httpproxy.Config
	// Identity is a fingerprint of the settings that determine which credentials are used. It contains no secrets.
	Identity string
	// Profiles holds every profile in the AWS config files, by name.
	Profiles map[string]Profile
}

// Profile holds the settings of an explicitly selected profile. They take precedence over the AWS_* environment
// variables, which describe the default server.
type Profile struct {
	Endpoint, Region, Addressing string
	// CABundle is an absolute path, or "".
	CABundle string
}

// settings returns the settings that apply when p is selected explicitly.
func (p profile) settings() Profile {
	s := Profile{
		Region:     cmp.Or(p.get("region"), os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
		Addressing: nested(p.sections, "s3", "addressing_style"),
	}
	inVariables, inFile := p.endpoints("s3")
	s.Endpoint = cmp.Or(inFile, inVariables)
	if path := p.get("ca_bundle"); path != "" {
		s.CABundle, _ = filepath.Abs(path) // on error, the system roots are used
	}
	return s
}

// all returns the settings of every profile in the files that p was loaded from.
func (p profile) all() map[string]Profile {
	all := map[string]Profile{}
	for _, section := range slices.Concat(p.credentials.SectionStrings(), p.config.SectionStrings()) {
		if named := p.named(strings.TrimPrefix(section, "profile ")); len(named.sections) > 0 && section != ini.DefaultSection {
			all[named.name] = named.settings()
		}
	}
	return all
}

// LoadSettings reads the environment and the AWS config files. It does not run programs or send requests.
func LoadSettings() (Settings, error) {
	p, err := loadProfile("")
	if err != nil {
		return Settings{}, err
	}
	s := Settings{
		Endpoint:   cmp.Or(p.endpoints("s3")),
		Region:     cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"), p.get("region")),
		Addressing: nested(p.sections, "s3", "addressing_style"),
		Proxy:      *httpproxy.FromEnvironment(),
		Identity:   p.name,
		Profiles:   p.all(),
	}
	for _, name := range []string{
		"HOME", "AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE", "AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_ROLE_ARN",
		"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI",
	} {
		s.Identity += "\n" + os.Getenv(name)
	}
	if path := cmp.Or(os.Getenv("AWS_CA_BUNDLE"), p.get("ca_bundle")); path != "" {
		if s.CABundle, err = textfile.ReadFile(path); err != nil {
			return Settings{}, fmt.Errorf("AWS_CA_BUNDLE: %w", err)
		}
		if len(s.CABundle) == 0 {
			return Settings{}, fmt.Errorf("AWS_CA_BUNDLE: %s is empty", path)
		}
	}
	return s, nil
}

// profile is the selected profile from the AWS config and credentials files. The AWS_* environment variables take
// precedence over it. The zero value is an empty profile.
type profile struct {
	name string
	// config and credentials are the parsed AWS files. sections holds the sections that belong to this profile, in
	// order of precedence.
	config, credentials *ini.File
	sections            []*ini.Section
}

// loadProfile reads the named profile or, if name is empty, the one selected by AWS_PROFILE. A missing profile is an
// error only if it is needed for credentials.
func loadProfile(name string) (p profile, err error) {
	if p.credentials, err = loadFile(credentialsFile()); err != nil {
		return profile{}, err
	}
	if p.config, err = loadFile(configFile()); err != nil {
		return profile{}, err
	}
	chosen := cmp.Or(os.Getenv("AWS_PROFILE"), os.Getenv("AWS_DEFAULT_PROFILE"))
	switch p = p.named(cmp.Or(name, chosen, "default")); {
	case len(p.sections) > 0:
	case name != "":
		return profile{}, fmt.Errorf("profile %q not found in the AWS config files", name)
	case chosen != "" && os.Getenv("AWS_ACCESS_KEY_ID") == "":
		return profile{}, fmt.Errorf("profile %q (from AWS_PROFILE) not found in the AWS config files", chosen)
	}
	return p, nil
}

// named returns another profile from the same files. The result has no sections if the profile does not exist.
func (p profile) named(name string) profile {
	p.name = name
	p.sections = nil
	if section, err := p.credentials.GetSection(name); err == nil {
		p.sections = append(p.sections, section)
	}
	for _, heading := range []string{"profile " + name, name} {
		if section, err := p.config.GetSection(heading); err == nil && (heading != name || name == "default") {
			p.sections = append(p.sections, section)
		}
	}
	return p
}

func configFile() string      { return filePath("AWS_CONFIG_FILE", "config") }
func credentialsFile() string { return filePath("AWS_SHARED_CREDENTIALS_FILE", "credentials") }

// SecretFiles returns the files and folders from which credentials may be read, given the home folder.
func SecretFiles(home string) []string {
	return []string{
		configFile(),
		credentialsFile(),
		os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE"),
		os.Getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
		filepath.Join(home, ".aws"),
	}
}

// filePath returns the path of an AWS file, or "" if the variable is unset and there is no home folder.
func filePath(variable, name string) string {
	if path := os.Getenv(variable); path != "" {
		return path
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return ""
	}
	return filepath.Join(home, ".aws", name)
}

// loadFile reads an AWS config file. A missing or forbidden file is treated as empty.
func loadFile(path string) (*ini.File, error) {
	saved, err := textfile.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
		return ini.Empty(), nil
	case err != nil:
		return nil, err
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), saved)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return ini.LoadSources(ini.LoadOptions{
		AllowNestedValues:        true,
		SkipUnrecognizableLines:  true,
		InsensitiveKeys:          true,
		SpaceBeforeInlineComment: true,
		PreserveSurroundedQuote:  true,
		IgnoreContinuation:       true,
	}, text)
}

// get returns a setting without quotes, or "".
func (p profile) get(key string) string { return strings.Trim(p.raw(key), `"'`) }

// raw returns a setting verbatim, or "".
func (p profile) raw(key string) string {
	for _, s := range p.sections {
		if value := s.Key(key).Value(); value != "" {
			return value
		}
	}
	return ""
}

// nested returns a setting that is indented under a key such as "s3 =".
func nested(sections []*ini.Section, key, name string) string {
	for _, s := range sections {
		for _, line := range s.Key(key).NestedValues() {
			if k, value, _ := strings.Cut(line, "="); strings.TrimSpace(k) == name {
				return strings.TrimSpace(value)
			}
		}
	}
	return ""
}

// endpoints returns the endpoint URLs for service ("s3" or "sts") from the environment and from the profile. Each is ""
// if unset. A service-specific setting takes precedence over the general one ("Service-specific endpoints", AWS SDKs
// Reference Guide).
func (p profile) endpoints(service string) (inVariables, inFile string) {
	if strings.EqualFold(cmp.Or(os.Getenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"), p.get("ignore_configured_endpoint_urls")), "true") {
		return "", ""
	}
	special := ""
	if name := p.get("services"); name != "" {
		if section, err := p.config.GetSection("services " + name); err == nil {
			special = nested([]*ini.Section{section}, service, "endpoint_url")
		}
	}
	variable := "AWS_ENDPOINT_URL_" + strings.ToUpper(service)
	return cmp.Or(os.Getenv(variable), os.Getenv("AWS_ENDPOINT_URL")), cmp.Or(special, p.get("endpoint_url"))
}

// stsEndpoint returns the STS URL to use for server, or "" to let the SDK choose. The SDK always chooses for AWS,
// because an AWS bucket endpoint serves only S3.
func (p profile) stsEndpoint(server Server) string {
	if IsAWS(server.Endpoint) {
		return ""
	}
	inVariables, inFile := p.endpoints("sts")
	if server.Profile != "" && os.Getenv("AWS_ENDPOINT_URL_STS") == "" { // see [Profile]
		return cmp.Or(inFile, inVariables)
	}
	return cmp.Or(inVariables, inFile)
}
