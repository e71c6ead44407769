package aws

import (
	"bytes"
	"fmt"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"godwit/internal/textfile"
)

// Windows editors may start a file with a byte order mark (BOM). The AWS SDK then skips the first profile, or every
// profile if the file is UTF-16. The SDK reads only from files, so it cannot be given decoded text instead.

// fileWithBOM returns the path of the AWS credentials or config file that starts with a BOM, or "" if neither does.
func fileWithBOM() string {
	for _, path := range []string{credentialsFile(), configFile()} {
		saved, _ := textfile.ReadFile(path) // loadFile already reported any error
		for _, mark := range []string{"\xef\xbb\xbf", "\xff\xfe", "\xfe\xff"} {
			if bytes.HasPrefix(saved, []byte(mark)) {
				return path
			}
		}
	}
	return ""
}

// hasProvider reports whether the profile gets its credentials from a role, a credential_process or SSO.
func (p profile) hasProvider() bool {
	return p.get("role_arn")+p.get("credential_process")+p.get("sso_account_id") != ""
}

// isMissingFrom reports whether the SDK failed to load the profile's credentials into cfg.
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

// keysDespiteBOM returns the profile's static keys. It fails for other kinds of credentials, because only the SDK can
// load them.
func (p profile) keysDespiteBOM(path string) (sdk.CredentialsProvider, error) {
	if p.hasProvider() {
		return nil, fmt.Errorf("%s starts with a byte order mark; save it as UTF-8 without a BOM", path)
	}
	return staticProvider(p.keys()), nil
}
