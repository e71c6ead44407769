package aws

import (
	"bytes"
	"fmt"
	"os"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
)

// Editors on Windows begin a file with a byte order mark. The SDK then skips its first profile, or in UTF-16 all
// of them, and it reads nothing but files.

// fileWithBOM returns the path of an AWS file that has a byte order mark, or "".
func fileWithBOM() string {
	for _, path := range []string{credentialsFile(), configFile()} {
		saved, _ := os.ReadFile(path) // loadFile has reported any error
		for _, mark := range []string{"\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"} {
			if bytes.HasPrefix(saved, []byte(mark)) {
				return path
			}
		}
	}
	return ""
}

// hasProvider reports whether the credentials of the profile come from a role, a program or single sign-on.
func (p profile) hasProvider() bool {
	return p.get("role_arn")+p.get("credential_process")+p.get("sso_account_id") != ""
}

// isMissingFrom reports whether the SDK has overlooked the credentials of the profile.
func (p profile) isMissingFrom(cfg *sdk.Config) bool {
	var read config.SharedConfig
	for _, source := range cfg.ConfigSources {
		if shared, ok := source.(config.SharedConfig); ok {
			read = shared
		}
	}
	if p.hasProvider() {
		return read.RoleARN+read.CredentialProcess+read.SSOAccountID == ""
	}
	keys := p.keys()
	return keys.HasKeys() && keys.AccessKeyID != read.Credentials.AccessKeyID
}

func (p profile) keys() sdk.Credentials {
	return sdk.Credentials{
		AccessKeyID:     p.get("aws_access_key_id"),
		SecretAccessKey: p.get("aws_secret_access_key"),
		SessionToken:    p.get("aws_session_token"),
	}
}

// keysDespiteBOM returns the keys of the profile. Any other kind of credentials needs the SDK.
func (p profile) keysDespiteBOM(path string) (sdk.CredentialsProvider, error) {
	if p.hasProvider() {
		return nil, fmt.Errorf("%s starts with a byte order mark; save it as UTF-8 without a BOM", path)
	}
	return staticProvider(p.keys()), nil
}
