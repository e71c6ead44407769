//go:build integration || race

package systemtest

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/node/api/rest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

func addNamespaces(t *testing.T, n *node.Node, all ...*pb.Namespace) {
	t.Helper()
	for _, namespace := range all {
		if _, err := nodetest.ClientAs(t, n, nodetest.RootToken, "").CreateNamespace(t.Context(), namespace); err != nil {
			t.Fatal(err)
		}
	}
}

// routesOfRows assigns the routes to the rows of the table in docs/security.md, keyed by the beginning
// of each row.
var routesOfRows = map[string]string{
	"see its own identity": "GetCaller GetNamespace ListNamespaces /openapi.yaml",
	"see the status": `GetTransfer ListTransfers GetSummary WatchTransfers ExplainTransfer GetSync ListSyncs ExplainSync WatchSync ListSyncEntries
		GetGroup ListGroups GetCompletionGroup ListCompletionGroups GetTask ListTasks GetWarmSet ListWarmSets GetRemote ListRemotes`,
	"pause, resume": `PauseTransfer ResumeTransfer CancelTransfer PauseSync ResumeSync CancelSync PauseGroup ResumeGroup CancelTask
		CancelCompletionGroup BulkTransfers PAUSE RESUME CANCEL`,
	"create, change": `CreateTransfer CreateTransfers EnsureTransfer EnsureTransfers UpdateTransfer StartTransfer RetryTransfer AcknowledgeTransfer DeleteTransfer SpoolSource FindResult
		START RETRY ACKNOWLEDGE DELETE CreateSync UpdateSync RunSync ApproveSync AcknowledgeSync DeleteSync CreateGroup UpdateGroup DeleteGroup MoveTransfer
		CreateCompletionGroup AddTransfers EnableCompletionGroup RetryCompletionGroup DeleteCompletionGroup RedeliverTask UpdateTask DeleteTask
		CreateWarmSet RunWarmSet DeleteWarmSet RemoveEntries PutContent NameSync CompareNames`,
	"read content":             "ReadTransfer LinkContent InspectSource ListEntries ComparePlaces PlanRemoval VerifySync /v1/transfers/x/content",
	"manage tokens":            "CreateToken ListTokens RevokeToken CreateRemote UpdateRemote DeleteRemote ListBindings",
	"see links":                "ListLinks",
	"read metrics":             "ListNodes GetNode ListHosts /metrics",
	"drain, cordon and remove": "DrainNode CordonNode UncordonNode DeleteNode OpenLink",
	"manage namespaces":        "CreateNamespace UpdateNamespace DeleteNamespace CreateBinding DeleteBinding",
}

// documentedRoles returns the roles that may use each route, as the manual says.
func documentedRoles(t *testing.T) map[string][]string {
	t.Helper()
	page, err := os.ReadFile("../../docs/security.md")
	if err != nil {
		t.Fatal(err)
	}
	row := func(beginning string) []string {
		_, rest, found := strings.Cut(string(page), "\n| "+beginning)
		if !found {
			t.Fatalf("the table of roles has no row %q", beginning)
		}
		line, _, _ := strings.Cut(rest, "\n")
		return strings.Split(strings.ReplaceAll(line, " ", ""), "|")
	}
	roles := row("allowed")
	allowed := map[string][]string{}
	for beginning, routes := range routesOfRows {
		for i, cell := range row(beginning) {
			for route := range strings.FieldsSeq(routes) {
				if cell == "yes" {
					allowed[route] = append(allowed[route], roles[i])
				}
			}
		}
	}
	return allowed
}

// routeCall is a request to a route, with nothing in it that could take effect. Without a media type it is a GET.
type routeCall struct{ route, path, media, body string }

// allProbes returns a request for each method of the API, each action of BulkTransfers and each GET route.
func allProbes() (probes []routeCall, methods []string) {
	protoregistry.GlobalFiles.RangeFilesByPackage("godwit.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				m := service.Methods().Get(j)
				p := routeCall{string(m.Name()), "/" + string(service.FullName()) + "/" + string(m.Name()), "application/json", "{}"}
				if p.route == "WatchTransfers" {
					p.body = `{"ids":["-"]}` // a watch of all transfers would not end
				}
				if m.IsStreamingClient() || m.IsStreamingServer() {
					p.media = "application/connect+json"
					p.body = string([]byte{0, 0, 0, 0, byte(len(p.body))}) + p.body
				}
				probes = append(probes, p)
				methods = append(methods, string(service.Name())+"/"+p.route)
			}
		}
		return true
	})
	for action, number := range pb.BulkTransfersRequest_Action_value {
		if number != 0 {
			probes = append(probes, routeCall{action, "/godwit.v1.TransferService/BulkTransfers", "application/json", `{"action":"` + action + `"}`})
		}
	}
	for _, route := range rest.Routes() {
		p := routeCall{route: filepath.Base(route.Procedure), path: strings.NewReplacer("{id}", "x", "{name}", "-").Replace(route.Path)}
		probes = append(probes, p, routeCall{route: p.route, path: p.path + "?watch=1"})
	}
	for _, path := range []string{"/metrics", "/openapi.yaml", "/v1/transfers/x/content"} {
		probes = append(probes, routeCall{route: path, path: path})
	}
	probes = append(probes, routeCall{"PutContent", "/v1/transfers/x/content", "text/plain", "x"})
	return probes, methods
}

var refusalCode = regexp.MustCompile(`"code": *"(auth\.\w+|namespace\.not_found|request\.path)`)

// refusal returns the code with which the guard refuses a probe, or "".
func (p routeCall) refusal(t *testing.T, n *node.Node, token, namespace string) string {
	t.Helper()
	method := http.MethodPost
	if p.media == "" {
		method = http.MethodGet
	} else if p.route == "PutContent" {
		method = http.MethodPut
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, "http://"+n.Addr()+p.path, strings.NewReader(p.body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header = http.Header{"Content-Type": {p.media}, "Authorization": {"Bearer " + token}, "Godwit-Namespace": {namespace}, "Accept-Encoding": {"identity"}}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if method == http.MethodGet && res.StatusCode == http.StatusOK {
		return "" // it may be a stream without an end
	}
	body, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	match := refusalCode.FindSubmatch(body)
	if match == nil {
		return ""
	}
	code := string(match[1])
	if want := map[string]int{"auth.required": 401, "auth.denied": 403, "namespace.not_found": 404}[code]; p.media != "application/connect+json" && res.StatusCode != want {
		t.Errorf("%s: %s has the status %d", p.path, code, res.StatusCode)
	}
	return code
}

func TestEveryRouteForEveryRoleAndNamespace(t *testing.T) {
	speedtest.Full(t)
	t.Parallel()
	n := startNode(t, nodetest.WithRootToken(t, config.Config{}))
	addNamespaces(t, n, &pb.Namespace{Name: "own"}, &pb.Namespace{Name: "foreign"})
	tokens := map[string]string{"root": nodetest.RootToken, "nobody": ""}
	ofNamespace := []string{"viewer", "writer", "admin"}
	for _, role := range ofNamespace {
		tokens[role] = nodetest.IssueToken(t, n, "own", role)
	}
	tokens["monitor"] = nodetest.IssueToken(t, n, "", "monitor")
	tokens["operator"] = nodetest.IssueToken(t, n, "", "operator")
	allowed := documentedRoles(t)
	probes, methods := allProbes()
	for _, p := range probes {
		if allowed[p.route] == nil {
			t.Errorf("%s is in no row of the table of roles", p.route)
			continue
		}
		for role, token := range tokens {
			for _, namespace := range []string{"own", "foreign"} {
				want := ""
				switch {
				case token == "":
					want = "auth.required"
				case namespace == "foreign" && slices.Contains(ofNamespace, role):
					want = "namespace.not_found"
				case !slices.Contains(allowed[p.route], role):
					want = "auth.denied"
				}
				if got := p.refusal(t, n, token, namespace); got != want {
					t.Errorf("%s %s as %s in %s: %s, want %s", p.path, p.route, role, namespace, cmp.Or(got, "allowed"), cmp.Or(want, "allowed"))
				}
			}
		}
	}
	t.Logf("%d requests", len(probes)*len(tokens)*2)
	slices.Sort(methods)
	if caller, err := nodetest.ClientAs(t, n, nodetest.RootToken, "").Caller(t.Context()); !slices.Equal(caller.GetMethods(), methods) {
		t.Errorf("the rules are for %v, the API has %v; %v", caller.GetMethods(), methods, err)
	}
}
