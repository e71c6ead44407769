package api

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"
	"connectrpc.com/grpcreflect/v2"
	"google.golang.org/protobuf/proto"

	"godwit/node/api/apigate"
	"godwit/node/api/audit"
	"godwit/node/api/auth"
	"godwit/node/api/openapi"
	"godwit/node/api/rest"
	"godwit/node/api/translate"
	"godwit/node/api/ui"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
)

// MaxHeader is the maximum size of a request's header in bytes.
const MaxHeader = 64 << 10

// Config configures the API handler.
type Config struct {
	Engine  Engine
	Cluster Cluster
	Sets    Sets
	Spooler Spooler
	Streams Streams
	Places  Places
	// RootsRespond returns an error if accessing the file roots would hang. It may be nil.
	RootsRespond func(context.Context) error
	// Roots returns the file roots of a namespace. It is required with Teams.
	Roots func(namespace string) []string
	// ClusterID returns the id of the node's cluster. It may be nil.
	ClusterID func() string
	// BackgroundTransfers returns the IDs of the transfers that background jobs wait for. It may be nil.
	BackgroundTransfers func() map[string]bool
	// Remotes is nil if the node does not support remotes.
	Remotes Remotes
	// Syncs is nil if the node does not support syncs.
	Syncs Syncs
	// Warm is nil if the node does not support warm sets.
	Warm WarmSets
	// Commands and Channels report whether this node's configuration has a task command or a
	// notification channel with the given name. A nil function means that there are none. The
	// channel "log" always exists.
	Commands, Channels func(name string) bool
	// Tokens are the bearer tokens from the token file. Nil disables authentication.
	Tokens *auth.FileTokens
	// Teams holds namespaces and stored tokens, and may be nil. Issuers verify OIDC tokens.
	Teams   *auth.Registry
	Issuers auth.Issuers
	// Audit may be nil.
	Audit *audit.Log
	// Certificates requires clients to also present a certificate. The TLS server verifies it before the handler runs.
	Certificates bool
	// LoopbackHosts accepts only requests whose Host header is a loopback name or address. It protects an API without
	// tokens against DNS rebinding.
	LoopbackHosts bool
	// SigningKeys returns the keys that sign page tokens and links. WebhookKeys returns the keys from which webhook
	// secrets are derived. New values use the first key. All nodes in a cluster share these keys.
	SigningKeys, WebhookKeys func() [][]byte
	// SecretsOf returns the secrets of a recorded transfer. It is called only
	// if there are several WebhookKeys.
	SecretsOf func(ctx context.Context, id string) TransferSecrets
	// Started returns an error until the node has started and can serve calls. Ready returns a user-facing error
	// whenever the node cannot serve.
	Started func() error
	Ready   func() error
	// Closing is closed to terminate all streams, so that the server can stop.
	Closing <-chan struct{}
	// Metrics serves /metrics; nil omits the route.
	Metrics http.Handler
	// Page serves the web UI at [ui.Path]. If it is nil, the route is not registered.
	Page http.Handler
	// Called, if not nil, is called after every API call with the method, the error code ("" on
	// success) and the duration.
	Called func(method, code string, took time.Duration)
	// StoreError returns why a recent state store request failed, or "". If it is nil, errors during a store outage are
	// returned unchanged.
	StoreError func() string
	// CheckOptions returns an error if some node would ignore an option of a request. It may be nil.
	CheckOptions func(proto.Message) error
	// Traces stores the trace context of the create call in each transfer's record.
	Traces bool
	// RetryFor is the default retry duration for transfers and syncs that specify neither a duration nor a retry count.
	RetryFor time.Duration
	// Slots is how many transfers this node runs at a time.
	Slots int
	// LocalState is set if the state store is on this node's local disk.
	LocalState bool
	// TempDir is the folder in which large requests are buffered; "" is the system's temporary folder.
	TempDir string
	// NoService is set if the node is embedded in a command or a program. It then rejects calls that need a service.
	NoService bool
	// ServiceRuns, if not nil, reports whether a service is running on this node's data folder.
	ServiceRuns func() bool
	Logger      *slog.Logger
}

// New returns the handler for everything a node serves on its API address.
func New(cfg Config) http.Handler {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Called == nil {
		cfg.Called = func(string, string, time.Duration) {}
	}
	if cfg.BackgroundTransfers == nil {
		cfg.BackgroundTransfers = func() map[string]bool { return nil }
	}
	svc := &service{
		Config:  cfg,
		pages:   pageTokens{keys: cfg.SigningKeys},
		secrets: webhookSecrets{keys: cfg.WebhookKeys, ofTransfer: cfg.SecretsOf},
		names:   translate.Names{Commands: cfg.Commands, Channels: cfg.Channels},
	}
	guard := apigate.Guard{Tokens: cfg.Tokens, Teams: cfg.Teams, Issuers: cfg.Issuers}
	closed, services := routes(cfg, svc, guard)
	guarded := apigate.RequireCertificate(cfg.Certificates, guard.Authenticate(apigate.AnnounceRevision(closed)))
	content := http.HandlerFunc(svc.serveContent)

	open := http.NewServeMux()
	open.HandleFunc("GET /livez", serveLive)
	open.Handle("GET /readyz", readiness(cfg.Ready))
	open.Handle("/"+healthService+"/", onDemand(grpcHealth{cfg.Ready, services}.handler))
	open.Handle("GET "+ContentPath, apigate.RequireCertificate(cfg.Certificates, apigate.WhenStarted(cfg.Started, svc.signed(guard, content))))
	file := svc.onlySigned(guard, http.HandlerFunc(svc.serveFile))
	open.Handle("GET "+filePath, apigate.RequireCertificate(cfg.Certificates, apigate.WhenStarted(cfg.Started, file)))
	open.Handle("/", guarded)
	if cfg.Page != nil {
		open.Handle("GET "+ui.Path, cfg.Page)
		open.HandleFunc("GET /ui", ui.RedirectToPage)
		open.Handle("GET /{$}", ui.Redirect(guarded))
	}
	audited := cfg.Audit.Handler(apigate.EndAfterChunks(apigate.GuardBrowser(cfg.LoopbackHosts, open)))
	return apigate.ResetIfCut(apigate.LingerIfUnread(audited))
}

// minCompressed is the minimum size in bytes at which messages are compressed. Each stream message is compressed
// separately, which does not pay off for short ones.
const minCompressed = 1 << 10

// routes returns the handler for authenticated requests and the names of the services it provides. Every route is
// authorized by guard.
func routes(cfg Config, svc *service, guard apigate.Guard) (http.Handler, []string) {
	budget := apigate.NewBudget(cfg.TempDir)
	closed := http.NewServeMux()
	serve := func(path string, make func() http.Handler) {
		closed.Handle(path, apigate.WhenStarted(cfg.Started, onDemand(make)))
	}
	var services []string
	service := func(name string, register func(*connect.Server)) {
		services = append(services, name)
		serve("/"+name+"/", func() http.Handler {
			server := connect.NewServer(svc.intercept, apigate.Interceptor{CheckOptions: cfg.CheckOptions}.Wrap)
			register(server)
			rpc := mount(server,
				connecthttp.WithCodecs(connectproto.NewBinaryCodec(), translate.JSONCodec{}),
				connecthttp.WithReadMaxBytes(apigate.MaxRequest),
				connecthttp.WithCompressMinBytes(minCompressed),
			)
			return apigate.CheckRequest(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				guard.Authorize(apigate.RouteOf(r.URL.Path), budget.ReadBody(rpc)).ServeHTTP(w, r)
			}))
		})
	}
	service(godwitv1connect.TransferServiceName, func(s *connect.Server) { godwitv1connect.RegisterTransferServiceHandler(s, svc) })
	service(godwitv1connect.ClusterServiceName, func(s *connect.Server) { godwitv1connect.RegisterClusterServiceHandler(s, svc) })
	service(godwitv1connect.CompletionServiceName, func(s *connect.Server) { godwitv1connect.RegisterCompletionServiceHandler(s, svc) })
	service(godwitv1connect.GroupServiceName, func(s *connect.Server) { godwitv1connect.RegisterGroupServiceHandler(s, svc) })
	service(godwitv1connect.TaskServiceName, func(s *connect.Server) { godwitv1connect.RegisterTaskServiceHandler(s, svc) })
	service(godwitv1connect.PlaceServiceName, func(s *connect.Server) { godwitv1connect.RegisterPlaceServiceHandler(s, svc) })
	if cfg.Remotes != nil {
		service(godwitv1connect.RemoteServiceName, func(s *connect.Server) { godwitv1connect.RegisterRemoteServiceHandler(s, svc) })
	}
	if cfg.Syncs != nil {
		service(godwitv1connect.SyncServiceName, func(s *connect.Server) { godwitv1connect.RegisterSyncServiceHandler(s, syncService{svc}) })
	}
	if cfg.Warm != nil {
		service(godwitv1connect.WarmServiceName, func(s *connect.Server) { godwitv1connect.RegisterWarmServiceHandler(s, svc) })
	}
	if cfg.Teams != nil {
		service(godwitv1connect.TeamServiceName, func(s *connect.Server) { godwitv1connect.RegisterTeamServiceHandler(s, svc) })
	}
	serve("PUT "+ContentPath, func() http.Handler {
		return guard.Authorize(apigate.PutContent, http.HandlerFunc(svc.putContent))
	})
	serve(rest.Prefix, func() http.Handler { return svc.plain(closed, guard) })
	for _, name := range []string{grpcreflect.ReflectV1ServiceName, grpcreflect.ReflectV1AlphaServiceName} {
		serve("/"+name+"/", func() http.Handler { return guard.Authorize(apigate.Description, reflection(services, cfg.Closing)) })
	}
	closed.HandleFunc("/", serveNothing)
	closed.Handle("GET /openapi.yaml", guard.Authorize(apigate.Description, http.HandlerFunc(serveDescription)))
	if cfg.Metrics != nil {
		closed.Handle("GET /metrics", guard.Authorize(apigate.Metrics, cfg.Metrics))
	}
	if cfg.NoService {
		refuseServiceCalls(closed)
	}
	return closed, services
}

// mount returns an HTTP handler for the methods of server.
func mount(server *connect.Server, options ...connecthttp.Option) http.Handler {
	mux := http.NewServeMux()
	connecthttp.Mount(mux, server, options...)
	return mux
}

// refuseServiceCalls rejects the calls that an embedded node cannot serve. It opens no port, so content links would not
// work, and there is no other node to take over its jobs.
func refuseServiceCalls(mux *http.ServeMux) {
	for path, subject := range map[string]string{
		godwitv1connect.TransferServiceLinkContentProcedure: "creating a content link",
		godwitv1connect.ClusterServiceDrainNodeProcedure:    "draining a node",
		godwitv1connect.ClusterServiceCordonNodeProcedure:   "cordoning a node",
		"/" + godwitv1connect.WarmServiceName + "/":         "using warm sets",
		"/" + godwitv1connect.TeamServiceName + "/":         "managing namespaces and tokens",
	} {
		refusal := errcode.Errorf(errcode.NeedsServer, "%s requires a running service (see 'godwit serve')", subject)
		mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) { apigate.Refuse(w, r, refusal.Code.Info().HTTP, refusal) })
	}
}

// onDemand builds a handler on first use. A node that runs for a single command needs few handlers,
// and building all of them would take longer than transferring a small file.
func onDemand(make func() http.Handler) http.Handler {
	made := sync.OnceValue(make)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { made().ServeHTTP(w, r) })
}

func serveDescription(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/yaml")
	_, _ = w.Write(openapi.Document)
}
