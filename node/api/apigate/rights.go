package apigate

import (
	"maps"
	"slices"
	"strings"

	"godwit/node/api/audit"
	"godwit/node/api/auth"
	pb "godwit/protos/godwit/v1"
)

// rights is a bit set of permissions.
type rights uint

const (
	// identify is a basic right granted to every role. It does not require a namespace.
	identify rights = 1 << iota
	// view is the right to see the status of records, but not content.
	view
	// control is the right to pause, resume and cancel.
	control
	// write is the right to create, change and remove.
	write
	// read is the right to read content, and to list and inspect servers and folders.
	read
	// manage is the right to manage a namespace's tokens and remotes.
	manage
	// monitor is the right to read metrics and node status.
	monitor
	// operate is the right to change nodes and network links.
	operate
	// configure is the right to change namespaces and role bindings.
	configure
)

// roles lists each role's rights, from the lowest role to the highest.
var roles = []struct {
	role   auth.Role
	rights rights
}{
	{auth.Monitor, identify | monitor},
	{auth.Viewer, identify | view},
	{auth.Operator, identify | view | control | monitor | operate},
	{auth.Writer, identify | view | control | write | read},
	{auth.Admin, identify | view | control | write | read | manage},
	{auth.Root, ^rights(0)},
}

// Names of the HTTP routes that are not API methods.
const (
	Content     = "Content"
	PutContent  = "PutContent"
	Metrics     = "Metrics"
	Description = "Description"
)

// rule defines who may use a route and whether its use is audited.
type rule struct {
	// needs is the set of rights that grant access to the route. The caller needs at least one of them.
	needs rights
	audit audit.Kind
}

// routeRules holds the access rule for each route. Methods are named SERVICE/METHOD. Routes that are not listed are
// denied to all callers.
var routeRules = map[string]rule{
	Content:     {read, audit.Read},
	PutContent:  {write, audit.Change},
	Metrics:     {monitor, ""},
	Description: {identify, ""},

	"TransferService/CreateTransfer":      {write, audit.Change},
	"TransferService/CreateTransfers":     {write, audit.Change},
	"TransferService/EnsureTransfer":      {write, audit.Change},
	"TransferService/EnsureTransfers":     {write, audit.Change},
	"TransferService/GetTransfer":         {view, ""},
	"TransferService/ListTransfers":       {view, ""},
	"TransferService/GetSummary":          {view, ""},
	"TransferService/WatchTransfers":      {view, ""},
	"TransferService/ExplainTransfer":     {view, ""},
	"TransferService/UpdateTransfer":      {write, audit.Change},
	"TransferService/StartTransfer":       {write, audit.Change},
	"TransferService/PauseTransfer":       {control, audit.Change},
	"TransferService/ResumeTransfer":      {control, audit.Change},
	"TransferService/CancelTransfer":      {control, audit.Change},
	"TransferService/RetryTransfer":       {write, audit.Change},
	"TransferService/AcknowledgeTransfer": {write, audit.Change},
	"TransferService/DeleteTransfer":      {write, audit.Change},
	"TransferService/BulkTransfers":       {control, audit.Change}, // see bulkRoutes
	"TransferService/SpoolSource":         {write, audit.Change},
	"TransferService/FindResult":          {write, audit.Read},
	"TransferService/ReadTransfer":        {read, audit.Read},
	"TransferService/LinkContent":         {read, audit.Read},
	"TransferService/InspectSource":       {read, audit.Read},
	"PlaceService/ListEntries":            {read, audit.Read},
	"PlaceService/ComparePlaces":          {read, audit.Read},
	"PlaceService/CompareNames":           {write, audit.Change},
	"PlaceService/PlanRemoval":            {read, audit.Read},
	"PlaceService/RemoveEntries":          {write, audit.Change},

	"SyncService/CreateSync":      {write, audit.Change},
	"SyncService/NameSync":        {write, ""},
	"SyncService/UpdateSync":      {write, audit.Change},
	"SyncService/GetSync":         {view, ""},
	"SyncService/ListSyncs":       {view, ""},
	"SyncService/ExplainSync":     {view, ""},
	"SyncService/WatchSync":       {view, ""},
	"SyncService/ListSyncEntries": {view, ""},
	"SyncService/RunSync":         {write, audit.Change},
	"SyncService/PauseSync":       {control, audit.Change},
	"SyncService/ResumeSync":      {control, audit.Change},
	"SyncService/CancelSync":      {control, audit.Change},
	"SyncService/ApproveSync":     {write, audit.Change},
	"SyncService/AcknowledgeSync": {write, audit.Change},
	"SyncService/DeleteSync":      {write, audit.Change},
	"SyncService/VerifySync":      {read, audit.Read},

	"GroupService/CreateGroup":  {write, audit.Change},
	"GroupService/GetGroup":     {view, ""},
	"GroupService/ListGroups":   {view, ""},
	"GroupService/UpdateGroup":  {write, audit.Change},
	"GroupService/DeleteGroup":  {write, audit.Change},
	"GroupService/PauseGroup":   {control, audit.Change},
	"GroupService/ResumeGroup":  {control, audit.Change},
	"GroupService/MoveTransfer": {write, audit.Change},

	"CompletionService/CreateCompletionGroup": {write, audit.Change},
	"CompletionService/GetCompletionGroup":    {view, ""},
	"CompletionService/ListCompletionGroups":  {view, ""},
	"CompletionService/AddTransfers":          {write, audit.Change},
	"CompletionService/EnableCompletionGroup": {write, audit.Change},
	"CompletionService/CancelCompletionGroup": {control, audit.Change},
	"CompletionService/RetryCompletionGroup":  {write, audit.Change},
	"CompletionService/DeleteCompletionGroup": {write, audit.Change},

	"TaskService/GetTask":       {view, ""},
	"TaskService/ListTasks":     {view, ""},
	"TaskService/RedeliverTask": {write, audit.Change},
	"TaskService/UpdateTask":    {write, audit.Change},
	"TaskService/CancelTask":    {control, audit.Change},
	"TaskService/DeleteTask":    {write, audit.Change},

	"WarmService/CreateWarmSet": {write, audit.Change},
	"WarmService/GetWarmSet":    {view, ""},
	"WarmService/ListWarmSets":  {view, ""},
	"WarmService/RunWarmSet":    {write, audit.Change},
	"WarmService/DeleteWarmSet": {write, audit.Change},

	"RemoteService/CreateRemote": {manage, audit.Change},
	"RemoteService/GetRemote":    {view, ""},
	"RemoteService/ListRemotes":  {view, ""},
	"RemoteService/UpdateRemote": {manage, audit.Change},
	"RemoteService/DeleteRemote": {manage, audit.Change},

	"ClusterService/ListNodes":    {monitor, ""},
	"ClusterService/GetNode":      {monitor, ""},
	"ClusterService/ListHosts":    {monitor, ""},
	"ClusterService/ListLinks":    {view | monitor, ""},
	"ClusterService/DrainNode":    {operate, audit.Change},
	"ClusterService/CordonNode":   {operate, audit.Change},
	"ClusterService/UncordonNode": {operate, audit.Change},
	"ClusterService/DeleteNode":   {operate, audit.Change},
	"ClusterService/OpenLink":     {operate, audit.Change},

	"TeamService/GetCaller":       {identify, ""},
	"TeamService/GetNamespace":    {identify, ""},
	"TeamService/ListNamespaces":  {identify, ""},
	"TeamService/CreateNamespace": {configure, audit.Change},
	"TeamService/UpdateNamespace": {configure, audit.Change},
	"TeamService/DeleteNamespace": {configure, audit.Change},
	"TeamService/CreateToken":     {manage, audit.Change},
	"TeamService/ListTokens":      {manage, ""},
	"TeamService/RevokeToken":     {manage, audit.Change},
	// Namespace admins cannot change role bindings, because a binding also affects matching callers from other teams.
	"TeamService/CreateBinding": {configure, audit.Change},
	"TeamService/ListBindings":  {manage, ""},
	"TeamService/DeleteBinding": {configure, audit.Change},
}

// bulkRoutes maps each BulkTransfers action to the route whose access rule applies.
var bulkRoutes = map[pb.BulkTransfersRequest_Action]string{
	pb.BulkTransfersRequest_ACTION_UNSPECIFIED: "TransferService/BulkTransfers", // the handler rejects it
	pb.BulkTransfersRequest_START:              "TransferService/StartTransfer",
	pb.BulkTransfersRequest_PAUSE:              "TransferService/PauseTransfer",
	pb.BulkTransfersRequest_RESUME:             "TransferService/ResumeTransfer",
	pb.BulkTransfersRequest_CANCEL:             "TransferService/CancelTransfer",
	pb.BulkTransfersRequest_RETRY:              "TransferService/RetryTransfer",
	pb.BulkTransfersRequest_ACKNOWLEDGE:        "TransferService/AcknowledgeTransfer",
	pb.BulkTransfersRequest_DELETE:             "TransferService/DeleteTransfer",
}

// RouteOf returns the route of a procedure such as /godwit.v1.TransferService/GetTransfer.
func RouteOf(procedure string) string { return strings.TrimPrefix(procedure, "/godwit.v1.") }

// methods returns the sorted names of the methods that r allows.
func (r rights) methods() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(routeRules)), func(route string) bool {
		return !strings.Contains(route, "/") || routeRules[route].needs&r == 0
	})
}
