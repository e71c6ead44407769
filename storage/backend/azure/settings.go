package azure

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/storage/backend/account"
	"godwit/transfer/place"
	"godwit/transfer/sasurl"
)

// developmentStorage is the expansion of UseDevelopmentStorage=true: the well-known account of Microsoft's storage
// emulators.
const developmentStorage = "AccountName=devstoreaccount1;BlobEndpoint=http://127.0.0.1:10000/devstoreaccount1;" +
	"AccountKey=Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=="

func fromEnvironment() (account.Settings, error) {
	if text := strings.TrimSpace(os.Getenv("AZURE_STORAGE_CONNECTION_STRING")); text != "" {
		return account.Settings{Secret: text}, nil
	}
	s := account.Settings{
		User:   os.Getenv("AZURE_STORAGE_ACCOUNT"),
		Secret: strings.TrimSpace(cmp.Or(os.Getenv("AZURE_STORAGE_KEY"), os.Getenv("AZURE_STORAGE_SAS_TOKEN"))),
	}
	if s.User == "" {
		return s, errors.New("no storage account is configured; set AZURE_STORAGE_ACCOUNT or AZURE_STORAGE_CONNECTION_STRING, or use a remote")
	}
	return s, nil
}

func complete(s account.Settings) (account.Settings, error) {
	given, err := parseSecret(s.Secret)
	s.Endpoint = blobEndpoint(s.Endpoint)
	switch {
	case err != nil:
		return s, err
	case s.RequesterPays:
		return s, errors.New("requester pays is not supported on Azure; omit --request-payer")
	case differ(s.User, given.user), differ(s.Endpoint, given.endpoint):
		return s, errors.New("storage account or endpoint in the secret does not match the other settings")
	}
	s.Endpoint = cmp.Or(s.Endpoint, given.endpoint)
	s.User = cmp.Or(s.User, given.user, accountAt(s.Endpoint))
	needsUser := s.Endpoint == "" || given.key != ""
	switch {
	case s.User == "" && needsUser:
		return s, errors.New("storage account name is required; pass it with --user, or use a connection string")
	case strings.Trim(s.User, lettersAndDigits) != "":
		return s, errors.New("storage account name must contain only lowercase letters and digits")
	}
	s.Endpoint = cmp.Or(s.Endpoint, "https://"+s.User+".blob.core.windows.net")
	return s, nil
}

func differ(a, b string) bool { return a != "" && b != "" && a != b }

var (
	// routeSuffix matches the suffixes added to the account name in secondary-region and routing-preference host names.
	routeSuffix = lazyregexp.New(`(-secondary|-microsoftrouting|-internetrouting)+$`)
	// dataLakeHost matches Data Lake API host names, including private link and DNS zone variants.
	dataLakeHost = lazyregexp.New(`^(\w+://[^./]+(?:\.privatelink|\.z\d+)?)\.dfs\.(core|storage)\.`)
)

// blobEndpoint converts a Data Lake endpoint to the Blob endpoint of the same account.
func blobEndpoint(endpoint string) string {
	return dataLakeHost().ReplaceAllString(endpoint, "${1}.blob.${2}.")
}

// accountAt extracts the account name from an endpoint URL. It returns "" if there is none.
func accountAt(endpoint string) string {
	u, err := url.Parse(endpoint)
	if err != nil {
		return ""
	}
	if strings.Contains(u.Host, ".blob.") {
		name, _, _ := strings.Cut(u.Host, ".")
		return routeSuffix().ReplaceAllString(name, "")
	}
	return strings.Trim(u.Path, "/") // emulators put the account in the path
}

// secret is a parsed account.Settings.Secret. Connection strings and SAS URLs also name their account.
type secret struct {
	endpoint, user string
	key            string
	// signature is a shared access signature (SAS), encoded as a URL query.
	signature string
	principal principal
}

// principal holds a service principal's credentials in the format printed by "az ad sp create-for-rbac".
type principal struct{ AppID, Password, Tenant string }

var errSecret = errors.New("invalid secret: expected an account key, SAS token, SAS URL, connection " +
	"string, or service principal JSON with appId, password and tenant")

func parseSecret(text string) (s secret, err error) {
	switch {
	case text == "":
		return s, nil
	case strings.HasPrefix(text, "{"):
		p := &s.principal
		if json.Unmarshal([]byte(text), p) != nil || slices.Contains([]string{p.AppID, p.Password, p.Tenant}, "") {
			return s, errSecret
		}
		return s, nil
	case strings.EqualFold(strings.TrimSuffix(text, ";"), "UseDevelopmentStorage=true"):
		s = parseConnectionString(developmentStorage)
	case strings.Contains(text, ";"):
		s = parseConnectionString(text)
	case strings.Contains(text, "://"):
		s = parseSignedURL(text)
	case strings.Contains(text, "&"):
		s.signature = text
	default:
		s.key = text
	}
	s.signature = strings.TrimPrefix(s.signature, "?")
	query, queryErr := url.ParseQuery(s.signature)
	_, keyErr := base64.StdEncoding.DecodeString(s.key)
	malformed := queryErr != nil || keyErr != nil
	hasCredential := s.key != "" || query.Get("sig") != ""
	if malformed || !hasCredential {
		return s, errSecret
	}
	s.signature = query.Encode()
	if s.endpoint == "" {
		return s, nil
	}
	canonical, e := place.NormalizeEndpoint(s.endpoint, "")
	if e != nil {
		return s, errors.New("endpoint in the secret must be an HTTP URL without a query")
	}
	s.endpoint = blobEndpoint(canonical)
	return s, nil
}

func parseConnectionString(text string) secret {
	fields := map[string]string{}
	for field := range strings.SplitSeq(text, ";") {
		name, value, _ := strings.Cut(strings.TrimSpace(field), "=")
		fields[strings.ToLower(name)] = value
	}
	s := secret{
		endpoint:  fields["blobendpoint"],
		user:      fields["accountname"],
		key:       fields["accountkey"],
		signature: fields["sharedaccesssignature"],
	}
	if s.endpoint == "" && s.user != "" {
		protocol := cmp.Or(fields["defaultendpointsprotocol"], "https")
		s.endpoint = protocol + "://" + s.user + ".blob." + cmp.Or(fields["endpointsuffix"], "core.windows.net")
	}
	return s
}

// parseSignedURL parses the SAS URL of an account, a container or a blob. The result is empty if the URL is invalid.
func parseSignedURL(text string) secret {
	u, err := url.Parse(text)
	if err != nil {
		return secret{}
	}
	return secret{endpoint: sasurl.Split(u).Endpoint, signature: u.RawQuery}
}
