package aws

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	sdk "github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go/logging"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Timeouts for a single credentials request. The metadata timeout is short because that service, if present, is local
// to the machine.
const (
	serviceTimeout  = 10 * time.Second
	metadataTimeout = time.Second
)

// Server is the S3 server for which credentials are needed.
type Server struct {
	Endpoint, Region string
	// Profile, if set, is the only source of credentials. It takes precedence over keys in the environment, like the
	// AWS CLI's --profile flag.
	Profile string
}

// Credentials are the keys used to sign requests. The zero value means none are configured.
type Credentials struct {
	ID, Secret, Session string
	// Expires is zero for credentials that do not expire.
	Expires time.Time
}

// CredentialsError reports a failure of the configured credential source.
type CredentialsError struct {
	Message string
	// Temporary reports whether a retry may succeed without user action.
	Temporary bool
	// Lapsed reports whether the same credential source worked earlier.
	Lapsed bool
	// ProxyRefused reports whether proxy authentication failed.
	ProxyRefused bool
}

// Is reports whether target is [backend.ErrLapsed] and e.Lapsed is set.
func (e *CredentialsError) Is(target error) bool { return e.Lapsed && target == backend.ErrLapsed }

func (e *CredentialsError) Error() string { return "cannot get AWS credentials: " + e.Message }

// Finder returns the current credentials for a server. Errors are of type *CredentialsError.
type Finder func(context.Context, Server) (Credentials, error)

// Find is the [Finder] for the environment of this process. It reads the AWS files on every call.
// The settings select exactly one source, and a failure of that source is an error.
func Find(ctx context.Context, server Server) (Credentials, error) {
	provider, err := selectProvider(ctx, server)
	if err != nil || provider == nil {
		return Credentials{}, describe(err)
	}
	found, err := provider.Retrieve(ctx)
	if err != nil {
		if isInstanceRole(provider) && meansNoRole(err) {
			return Credentials{}, nil
		}
		return Credentials{}, describe(err)
	}
	return Credentials{
		ID:      found.AccessKeyID,
		Secret:  found.SecretAccessKey,
		Session: found.SessionToken,
		Expires: found.Expires,
	}, nil
}

// selectProvider returns the credential provider selected by the settings, or nil.
func selectProvider(ctx context.Context, server Server) (sdk.CredentialsProvider, error) {
	p, err := loadProfile(server.Profile)
	if err != nil {
		return nil, err
	}
	env, err := config.NewEnvConfig()
	if err != nil {
		return nil, err
	}
	// Keys in the environment take precedence, unless they are only used to assume the profile's role.
	roleFromEnvironment := p.get("credential_source") == "Environment"
	expectsKeys := roleFromEnvironment || os.Getenv("AWS_ACCESS_KEY_ID") != ""
	switch keys := env.Credentials; {
	case server.Profile != "" && !roleFromEnvironment:
	case keys.HasKeys() && !roleFromEnvironment:
		return staticProvider(keys), nil
	case expectsKeys && !keys.HasKeys():
		return nil, errors.New("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must both be set")
	}
	options := loadOptions(p, server)
	if roleFromEnvironment || server.Profile != "" {
		options = append(options, config.WithSharedConfigProfile(p.name))
	}
	cfg, err := config.LoadDefaultConfig(ctx, options...)
	if path := fileWithBOM(); path != "" && p.isMissingFrom(&cfg) {
		return p.keysDespiteBOM(path)
	}
	switch {
	case err != nil:
		return nil, err
	case sdk.IsCredentialsProvider(cfg.Credentials, (*processcreds.Provider)(nil)) && p.raw("credential_process") != "":
		// The SDK removes quotes from both ends of a value, which breaks a quoted path.
		return processcreds.NewProvider(p.raw("credential_process")), nil
	case !isInstanceRole(cfg.Credentials):
	case p.get("aws_access_key_id")+p.get("aws_secret_access_key") != "":
		return nil, errors.New("aws_access_key_id and aws_secret_access_key must both be set in profile " + p.name)
	case env.EC2IMDSClientEnableState == imds.ClientDisabled || !IsAWS(server.Endpoint):
		return nil, nil
	}
	return cfg.Credentials, nil
}

func staticProvider(keys sdk.Credentials) sdk.CredentialsProvider {
	return sdk.CredentialsProviderFunc(func(context.Context) (sdk.Credentials, error) { return keys, nil })
}

func loadOptions(p profile, server Server) []func(*config.LoadOptions) error {
	// Bypass any proxy, because the metadata service would then return the credentials of the
	// proxy's machine.
	direct := awshttp.NewBuildableClient().WithTimeout(metadataTimeout).WithTransportOptions(func(t *http.Transport) { t.Proxy = nil })
	metadata := imds.New(imds.Options{
		HTTPClient: direct,
		Retryer:    sdk.NopRetryer{},
		Logger:     logging.Nop{},
		Endpoint:   cmp.Or(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), p.get("ec2_metadata_service_endpoint")),
	})
	checkTunnels := func(t *http.Transport) { t.OnProxyConnectResponse = network.CheckTunnel }
	return []func(*config.LoadOptions) error{
		config.WithSharedConfigFiles([]string{configFile()}),
		config.WithSharedCredentialsFiles([]string{credentialsFile()}),
		config.WithRegion(server.Region),
		config.WithLogger(logging.Nop{}),
		config.WithDefaultsMode(sdk.DefaultsModeLegacy), // "auto" would query the metadata service
		config.WithHTTPClient(awshttp.NewBuildableClient().WithTimeout(serviceTimeout).WithTransportOptions(checkTunnels)),
		config.WithRetryer(func() sdk.Retryer { return sdk.NopRetryer{} }), // callers retry temporary errors
		config.WithEC2RoleCredentialOptions(func(o *ec2rolecreds.Options) { o.Client = metadata }),
		config.WithAssumeRoleCredentialOptions(func(o *stscreds.AssumeRoleOptions) {
			o.RoleSessionName = cmp.Or(o.RoleSessionName, "godwit")
			o.Duration = cmp.Or(o.Duration, time.Hour)
			o.Client = withEndpoint(o.Client, p.stsEndpoint(server))
		}),
		config.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) {
			o.Client = withEndpoint(o.Client, p.stsEndpoint(server))
		}),
	}
}

// withEndpoint returns a copy of an STS client that uses endpoint. client may be nil. The SDK creates its STS client
// before reading AWS_ENDPOINT_URL and endpoint_url, so it would otherwise send a private server's token to AWS.
func withEndpoint[Client any](client Client, endpoint string) Client {
	made, ok := any(client).(*sts.Client)
	if !ok || endpoint == "" {
		return client
	}
	options := made.Options()
	options.BaseEndpoint = &endpoint
	return any(sts.New(options)).(Client)
}

// isInstanceRole reports whether a provider uses the machine's instance role, which is the fallback
// when no setting names a source.
func isInstanceRole(provider sdk.CredentialsProvider) bool {
	return sdk.IsCredentialsProvider(provider, (*ec2rolecreds.Provider)(nil))
}

// meansNoRole reports whether a metadata service error indicates that the service does not exist or the machine has no
// role. Other clouds and proxies reject the request in various ways.
func meansNoRole(err error) bool {
	status := statusOf(err)
	listing := strings.Contains(err.Error(), "no EC2 IMDS role found") || strings.Contains(err.Error(), "empty EC2 IMDS role list")
	outage := status >= http.StatusInternalServerError || status == http.StatusTooManyRequests
	return listing && !outage
}

// statusOf returns the HTTP status of an SDK error, or 0.
func statusOf(err error) int {
	var response interface{ HTTPStatusCode() int }
	if errors.As(err, &response) {
		return response.HTTPStatusCode()
	}
	return 0
}

// describe converts an SDK error to a *CredentialsError. It returns nil if err is nil.
func describe(err error) error {
	if err == nil {
		return nil
	}
	message := strings.ReplaceAll(strings.Join(strings.Fields(err.Error()), " "), "failed to refresh cached credentials, ", "")
	// The SDK's message includes the process output, which may contain keys.
	if strings.Contains(message, "parse failed of process output") {
		return &CredentialsError{Message: "credential_process output is not valid JSON"}
	}
	if errcode.Has(err, errcode.ProxyAuth) || network.IsSocksRefusal(err) || statusOf(err) == http.StatusProxyAuthRequired {
		return &CredentialsError{Message: "proxy authentication failed: " + message, ProxyRefused: true}
	}
	if strings.Contains(message, "SSO") {
		message += "; run aws sso login"
	}
	temporary := errors.As(err, new(*net.OpError)) || errors.Is(err, context.DeadlineExceeded) || statusOf(err) == http.StatusTooManyRequests ||
		retry.IsErrorRetryables(retry.DefaultRetryables).IsErrorRetryable(err).Bool()
	return &CredentialsError{Message: message, Temporary: temporary}
}

// IsAWS reports whether an endpoint belongs to Amazon.
func IsAWS(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil {
		return false
	}
	host := strings.ToLower(u.Hostname())
	return slices.ContainsFunc([]string{".amazonaws.com", ".amazonaws.com.cn", ".amazonaws.eu"}, func(domain string) bool {
		return strings.HasSuffix(host, domain)
	})
}
