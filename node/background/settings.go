package background

import (
	"slices"
	"strings"
)

// class describes how a command's setting is passed to the worker that resumes its jobs after a crash or reboot.
type class int

const (
	// stored settings are saved in the ticket. A URL with credentials is hashed instead.
	stored class = iota + 1
	// storedPath settings are file paths that are saved in the ticket, and the file is read again. The path is made
	// absolute, because a worker runs in /.
	storedPath
	// sealed settings are saved in the ticket, encrypted like the secrets in records.
	sealed
	// hashed settings are saved only as a hash. Jobs that need such a setting wait until a later command supplies the
	// same value; see [Needs].
	hashed
	// ofLogin settings are specific to one login session, so the resuming command provides its own value.
	ofLogin
	// refused settings cannot be combined with --detach.
	refused
)

// proxySetting is the setting for the object store proxy. Proxies for other servers are stored in the job's record.
const proxySetting = "AWS.Proxy"

// settings lists how to restore each setting that a job inherits from its command rather than from its record. Any
// setting missing from this list would silently be taken from the command that resumes the job
// (TestEverySettingIsClassed, TestEveryVariableIsClassed).
var settings = []struct {
	// field names a field of node.Settings or node.EmbedConfig. It is empty for process-wide settings.
	field string
	class class
	// variables lists the environment variables that the field is derived from, separated by spaces.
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
	{"", storedPath, "SSL_CERT_FILE SSL_CERT_DIR"},
	{"SSH.User", stored, "USER"},
	{"SSH.KnownHosts", storedPath, ""},
	{"SSH.Keys", storedPath, ""},
	{"SSH.Agent", ofLogin, "SSH_AUTH_SOCK"}, // the agent's keys are stored as fingerprints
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

// classOf returns the class of an environment variable, or 0 if it is not a setting.
func classOf(variable string) class {
	for _, s := range settings {
		if slices.Contains(strings.Fields(s.variables), variable) {
			return s.class
		}
	}
	return 0
}

// variablesOf returns a field's variables of the given class.
func variablesOf(field string, c class) []string {
	for _, s := range settings {
		if s.field == field && s.class == c {
			return strings.Fields(s.variables)
		}
	}
	return nil
}
