package api

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"

	"godwit/node/api/apigate"
	"godwit/node/api/audit"
	"godwit/node/api/auth"
	"godwit/node/api/openapi"
	"godwit/node/api/reflection"
	"godwit/node/api/rest"
	"godwit/node/api/translate"
	"godwit/node/api/ui"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
)

// MaxHeader bounds the header of a request, in bytes.
const MaxHeader = 64 << 10

// Config says what a handler serves.
type Config struct {
	Engine  Engine
	Cluster Cluster
	Sets    Sets
	Spooler Spooler
	Streams Streams
	Places  Places
	// RootsRespond returns an error if a look at the file roots would hang. It may be nil.
	RootsRespond func(context.Context) error
	// Roots returns the file roots of a namespace. It is required with Teams.
	Roots func(namespace string) []string
	// ClusterID returns the id of the node's cluster. It may be nil.
	ClusterID func() string
	// Remotes is nil for a node that has none.
	Remotes Remotes
	// Syncs is nil for a node that has none.
	Syncs Syncs
	// Warm keeps warm sets; nil for a node that has none.
	Warm WarmSets
	// Commands and Channels report whether this node's configuration has a task command or a
	// notification channel with the given name. A nil function means that there are none. The
	// channel "log" always exists.
	Commands, Channels func(name string) bool
	// Tokens are required of clients; nil disables authentication.
	Tokens *auth.FileTokens
	// Teams has namespaces and further tokens; nil for a node that has none. Issuers verify OIDC tokens.
	Teams   *auth.Registry
	Issuers auth.Issuers
	// Audit may be nil.
	Audit *audit.Log
	// Certificates means that clients must also present a certificate. The server has already
	// verified any presented certificate.
	Certificates bool
	// LoopbackHosts accepts only requests whose Host names this machine. It
	// defends an API without tokens against web pages that rebind their name
	// to a loopback address.
	LoopbackHosts bool
	// SigningKeys returns the keys that authenticate page tokens and links, and WebhookKeys those from
	// which webhook secrets are generated. The first ones are used for new values. The nodes of a cluster
	// share them.
	SigningKeys, WebhookKeys func() [][]byte
	// SecretsOf returns the secrets of a recorded transfer. It is called only
	// if there are several WebhookKeys.
	SecretsOf func(ctx context.Context, id string) TransferSecrets
	// Started returns an error while calls cannot be served yet. Ready returns an error whenever
	// the node cannot serve; that error is shown to users.
	Started func() error
	Ready   func() error
	// Closing ends streams when it is closed, so that the server can stop.
	Closing <-chan struct{}
	// Metrics serves /metrics; nil omits the route.
	Metrics http.Handler
	// Page serves [ui.Path], the web page; nil omits the route.
	Page http.Handler
	// Called, if not nil, is called after every API call with the method, the error code ("" on
	// success) and the duration.
	Called func(method, code string, took time.Duration)
	// StoreError returns why a recent request to the state store failed, or "". If it is nil, the errors of an
	// outage are returned unchanged.
	StoreError func() string
	// Traces makes the record of a transfer include the trace in which the transfer was created.
	Traces bool
	// RetryFor is the patience of transfers and syncs that specify neither their own nor their retries.
	RetryFor time.Duration
	// Slots is how many transfers this node runs at a time.
	Slots int
	// LocalState means that the state store is on a disk of this node.
	LocalState bool
	// TempDir is the folder in which large requests are buffered; "" is the system's temporary folder.
	TempDir string
	// Attach enables [AttachPath].
	Attach bool
	// NoService means that the node runs for a command or a program, and refuses the calls that need a service.
	NoService bool
	// ServiceRuns, if not nil, reports whether a service runs on the data folder of this node.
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
	svc := &service{
		engine:  cfg.Engine,
		cluster: cfg.Cluster,
		sets:    cfg.Sets,
		spooler: cfg.Spooler,
		streams: cfg.Streams,
		places:  cfg.Places,
		remotes: cfg.Remotes,
		mounts:  cfg.RootsRespond,
		pages:   pageTokens{keys: cfg.SigningKeys},
		secrets: webhookSecrets{keys: cfg.WebhookKeys, ofTransfer: cfg.SecretsOf},
		names:   translate.Names{Commands: cfg.Commands, Channels: cfg.Channels},
		traces:  cfg.Traces,
		closing: cfg.Closing,
		log:     cfg.Logger,

		serviceRuns: cfg.ServiceRuns,
		localState:  cfg.LocalState,
		noService:   cfg.NoService,
		retryFor:    cfg.RetryFor,
		slots:       cfg.Slots,
	}
	guard := apigate.Guard{Tokens: cfg.Tokens, Teams: cfg.Teams, Issuers: cfg.Issuers}
	closed, services := routes(cfg, svc, guard)
	guarded := apigate.RequireCertificate(cfg.Certificates, guard.Authenticate(closed))
	content := http.HandlerFunc(svc.serveContent)

	open := http.NewServeMux()
	open.HandleFunc("GET /livez", serveLive)
	open.Handle("GET /readyz", readiness(cfg.Ready))
	open.Handle("/"+grpchealth.HealthV1ServiceName+"/", onDemand(grpcHealth{cfg.Ready, services}.handler))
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

// minCompressed is the size in bytes from which a message is compressed for a client that accepts it. Each
// message of a stream is compressed separately, which costs more than it saves for a short one.
const minCompressed = 1 << 10

// routes returns the handler for authenticated requests, and the names of its services. Every route
// passes the guard.
func routes(cfg Config, svc *service, guard apigate.Guard) (http.Handler, []string) {
	options := connect.WithHandlerOptions(
		connect.WithCodec(translate.JSONCodec("json")),
		connect.WithCodec(translate.JSONCodec("json; charset=utf-8")),
		connect.WithReadMaxBytes(apigate.MaxRequest),
		connect.WithCompressMinBytes(minCompressed),
		connect.WithInterceptors(interceptor{svc, cfg.Called, cfg.StoreError}, apigate.Interceptor{}),
		connect.WithRecover(svc.recovered),
	)
	withLists := connect.WithHandlerOptions(options, connect.WithReadMaxBytes(apigate.MaxListRequest))
	budget := apigate.NewBudget(cfg.TempDir)
	closed := http.NewServeMux()
	serve := func(path string, make func() http.Handler) {
		closed.Handle(path, apigate.WhenStarted(cfg.Started, onDemand(make)))
	}
	var services []string
	service := func(name string, make func() (string, http.Handler)) {
		services = append(services, name)
		serve("/"+name+"/", func() http.Handler {
			_, rpc := make()
			return apigate.CheckRequest(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				guard.Authorize(apigate.RouteOf(r.URL.Path), budget.ReadBody(rpc)).ServeHTTP(w, r)
			}))
		})
	}
	service(godwitv1connect.TransferServiceName, func() (string, http.Handler) { return godwitv1connect.NewTransferServiceHandler(svc, options) })
	service(godwitv1connect.ClusterServiceName, func() (string, http.Handler) { return godwitv1connect.NewClusterServiceHandler(svc, options) })
	service(godwitv1connect.CompletionServiceName, func() (string, http.Handler) { return godwitv1connect.NewCompletionServiceHandler(svc, options) })
	service(godwitv1connect.GroupServiceName, func() (string, http.Handler) { return godwitv1connect.NewGroupServiceHandler(svc, options) })
	service(godwitv1connect.TaskServiceName, func() (string, http.Handler) { return godwitv1connect.NewTaskServiceHandler(svc, options) })
	service(godwitv1connect.PlaceServiceName, func() (string, http.Handler) { return godwitv1connect.NewPlaceServiceHandler(svc, withLists) })
	if cfg.Remotes != nil {
		service(godwitv1connect.RemoteServiceName, func() (string, http.Handler) { return godwitv1connect.NewRemoteServiceHandler(svc, options) })
	}
	if cfg.Syncs != nil {
		service(godwitv1connect.SyncServiceName, func() (string, http.Handler) {
			return godwitv1connect.NewSyncServiceHandler(syncService{svc, cfg.Syncs}, withLists)
		})
	}
	if cfg.Warm != nil {
		service(godwitv1connect.WarmServiceName, func() (string, http.Handler) {
			return godwitv1connect.NewWarmServiceHandler(warmService{svc, cfg.Warm}, options)
		})
	}
	if cfg.Teams != nil {
		service(godwitv1connect.TeamServiceName, func() (string, http.Handler) {
			return godwitv1connect.NewTeamServiceHandler(teamService{cfg.Teams, cfg.Roots, cfg.Tokens != nil, cfg.ClusterID}, options)
		})
	}
	serve("PUT "+ContentPath, func() http.Handler {
		return guard.Authorize(apigate.PutContent, http.HandlerFunc(svc.putContent))
	})
	serve(rest.Prefix, func() http.Handler { return svc.plain(closed, guard, cfg.Syncs) })
	for _, procedure := range reflection.Procedures {
		serve(procedure, func() http.Handler {
			return guard.Authorize(apigate.Description, reflection.Handler(procedure, services, cfg.Closing))
		})
	}
	closed.HandleFunc("/", serveNothing)
	closed.Handle("GET /openapi.yaml", guard.Authorize(apigate.Description, http.HandlerFunc(serveDescription)))
	if cfg.Metrics != nil {
		closed.Handle("GET /metrics", guard.Authorize(apigate.Metrics, cfg.Metrics))
	}
	if cfg.Attach {
		closed.Handle("GET "+AttachPath, guard.Authorize(apigate.Attach, attachment(cfg.Closing)))
	}
	if cfg.NoService {
		refuseServiceCalls(closed)
	}
	return closed, services
}

// refuseServiceCalls refuses what the node of a command or a program cannot do. Its links would lead
// nowhere, because it opens no port, and no other node would take the work that it gives up.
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
