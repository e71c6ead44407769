package background

import (
	"slices"
	"strings"
)

// class says how a setting of a command reaches the worker that resumes its work after a crash or a reboot.
type class int

const (
	// stored: the ticket has the value. A URL with a login is hashed instead.
	stored class = iota + 1
	// storedPath: the ticket has the path of a file, which is read again. It is absolute, because a worker runs in /.
	storedPath
	// sealed: the ticket has the value, encrypted like the secrets of records.
	sealed
	// hashed: the ticket has a hash. Work that needs the value waits for a command that has the same; see [Needs].
	hashed
	// ofLogin: the value leads to a program of one login, so the resuming command provides its own.
	ofLogin
	// refused: a command with this setting refuses --detach.
	refused
)

// proxySetting has the proxy of object stores. That of other places is in the record of the work.
const proxySetting = "AWS.Proxy"

// settings classes all that work takes from its command besides its record. A setting that is missing here would
// silently be that of the command which resumes the work (TestEverySettingIsClassed, TestEveryVariableIsClassed).
var settings = []struct {
	// field is a field of attach.Settings or node.EmbedConfig, or "" for the process as a whole.
	field string
	class class
	// variables are the environment variables from which the field is made, separated by spaces.
	variables string
}{
	{"", storedPath, "HOME"},
	{"", stored, "PATH LANG TZ"},
	{"", ofLogin, "DISPLAY WAYLAND_DISPLAY DBUS_SESSION_BUS_ADDRESS XDG_SESSION_ID"},
	{"Umask", stored, ""},
	{"Group", stored, ""},
	{"Slots", stored, ""},
	{"MemoryBudget", stored, ""},
	{"Cookies.File", sealed, ""},
	{"Cookies.Shared", refused, ""},
	{"Netrc", storedPath, "NETRC"},
	{"Trust", storedPath, "SSL_CERT_FILE SSL_CERT_DIR"},
	{"SSH.User", stored, "USER"},
	{"SSH.KnownHosts", storedPath, ""},
	{"SSH.Keys", storedPath, ""},
	{"SSH.Agent", ofLogin, "SSH_AUTH_SOCK"}, // the keys of the agent are hashed
	{proxySetting, stored, "HTTP_PROXY HTTPS_PROXY NO_PROXY http_proxy https_proxy no_proxy"},
	{"AWS", storedPath, `AWS_CONFIG_FILE AWS_SHARED_CREDENTIALS_FILE AWS_CA_BUNDLE AWS_WEB_IDENTITY_TOKEN_FILE
		AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE`},
	{"AWS", stored, `AWS_PROFILE AWS_DEFAULT_PROFILE AWS_REGION AWS_DEFAULT_REGION AWS_ROLE_ARN AWS_ROLE_SESSION_NAME
		AWS_ENDPOINT_URL AWS_ENDPOINT_URL_S3 AWS_ENDPOINT_URL_STS AWS_IGNORE_CONFIGURED_ENDPOINT_URLS AWS_EC2_METADATA_DISABLED
		AWS_EC2_METADATA_SERVICE_ENDPOINT AWS_CONTAINER_CREDENTIALS_RELATIVE_URI AWS_CONTAINER_CREDENTIALS_FULL_URI`},
	{"AWS", hashed, "AWS_ACCESS_KEY_ID AWS_ACCESS_KEY AWS_SECRET_ACCESS_KEY AWS_SECRET_KEY AWS_SESSION_TOKEN AWS_CONTAINER_AUTHORIZATION_TOKEN"},
	{"Stores", storedPath, `AZURE_CLIENT_CERTIFICATE_PATH AZURE_FEDERATED_TOKEN_FILE AZURE_CONFIG_DIR AZD_CONFIG_DIR
		GOOGLE_APPLICATION_CREDENTIALS CLOUDSDK_CONFIG`},
	{"Stores", stored, `AZURE_STORAGE_ACCOUNT AZURE_TENANT_ID AZURE_CLIENT_ID AZURE_AUTHORITY_HOST AZURE_TOKEN_CREDENTIALS
		GOOGLE_CLOUD_PROJECT CLOUDSDK_CORE_PROJECT GCE_METADATA_HOST STORAGE_EMULATOR_HOST`},
	{"Stores", hashed, `AZURE_STORAGE_CONNECTION_STRING AZURE_STORAGE_KEY AZURE_STORAGE_SAS_TOKEN
		AZURE_CLIENT_SECRET AZURE_CLIENT_CERTIFICATE_PASSWORD AZURE_USERNAME AZURE_PASSWORD`},
	{"Hub", storedPath, "HF_HOME HF_TOKEN_PATH XDG_CACHE_HOME"},
	{"Hub", stored, "HF_ENDPOINT HF_HUB_DISABLE_IMPLICIT_TOKEN"},
	{"Hub", hashed, "HF_TOKEN HUGGING_FACE_HUB_TOKEN"},
}

// classOf returns the class of an environment variable, or 0 if it is no setting.
func classOf(variable string) class {
	for _, s := range settings {
		if slices.Contains(strings.Fields(s.variables), variable) {
			return s.class
		}
	}
	return 0
}

// variablesOf returns the variables of a field that have a class.
func variablesOf(field string, c class) []string {
	for _, s := range settings {
		if s.field == field && s.class == c {
			return strings.Fields(s.variables)
		}
	}
	return nil
}
