//go:build integration || race

package systemtest

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/api/apigate"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// team is a client that works in one namespace. Its root is a folder named "of-NAMESPACE". Tests
// use that name to recognize everything that belongs to the namespace.
type team struct {
	*parity
	name string
}

// team returns a team of the node. It creates a namespace unless name is the default namespace.
func (p *parity) team(name string, networks ...string) team {
	p.Helper()
	own := *p
	own.root = filepath.Join(p.root, "of-"+name)
	if err := os.MkdirAll(own.root, 0o700); err != nil {
		p.Fatal(err)
	}
	if name != namespace.Default {
		nodetest.Must(p.c.CreateNamespace(p.ctx, &pb.Namespace{Name: name, Roots: []string{own.root}, EgressAllow: networks}))(p)
	}
	own.c = p.clientIn(name)
	return team{&own, name}
}

// send makes a request in the team's namespace, and returns the status and the body of the response.
func (m team) send(verb, path, contentType string, body []byte) (int, string) {
	m.Helper()
	req := nodetest.Must(http.NewRequestWithContext(m.ctx, verb, "http://"+m.node.Addr()+path, bytes.NewReader(body)))(m.parity)
	req.Header.Set("Content-Type", contentType)
	req.Header.Set(apigate.NamespaceHeader, m.name)
	resp := nodetest.Must(http.DefaultClient.Do(req))(m.parity)
	defer func() { _ = resp.Body.Close() }()
	return resp.StatusCode, string(nodetest.Must(io.ReadAll(resp.Body))(m.parity))
}

// streamError finds the code of an error in the last message of a stream.
var streamError = regexp.MustCompile(`(?s)\x02....\{"error":\{"code":"(\w+)"`)

// call calls a method with a request in JSON, and returns the Connect code, "" for none, and the response.
func (m team) call(method protoreflect.MethodDescriptor, request string) (code, response string) {
	m.Helper()
	path := "/" + string(method.Parent().FullName()) + "/" + string(method.Name())
	if method.IsStreamingServer() || method.IsStreamingClient() {
		_, response = m.send(http.MethodPost, path, "application/connect+json", append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(request))), request...))
		if found := streamError.FindStringSubmatch(strings.ToValidUTF8(response, "?")); found != nil {
			code = found[1]
		}
		return code, response
	}
	status, response := m.send(http.MethodPost, path, "application/json", []byte(request))
	var failure struct{ Code string }
	if status != http.StatusOK && (json.Unmarshal([]byte(response), &failure) != nil || failure.Code == "") {
		m.Fatalf("POST %s = %d %s, want 200 or an error with a code", path, status, response)
	}
	return failure.Code, response
}

var (
	teamMark    = regexp.MustCompile(`of-([a-z]+)`)
	qualifiedID = regexp.MustCompile(`\b_(ml|web|empty|default)\.`)
)

// wantOwn fails if a text shows anything of another namespace, or a qualified id.
func (m team) wantOwn(what, text string) {
	m.Helper()
	for _, mark := range teamMark.FindAllStringSubmatch(text, -1) {
		if mark[1] != m.name {
			m.Errorf("%s in %s shows something of %s: %.2000s", what, m.name, mark[1], text)
			return
		}
	}
	if qualifiedID.MatchString(text) {
		m.Errorf("%s in %s shows a qualified id: %.2000s", what, m.name, text)
	}
}

// scopedMethods returns the methods of the API that work within a namespace, by name.
func scopedMethods() map[string]protoreflect.MethodDescriptor {
	methods := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFilesByPackage("godwit.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			if service := file.Services().Get(i); service.Name() != "ClusterService" && service.Name() != "TeamService" {
				for j := range service.Methods().Len() {
					methods[string(service.Methods().Get(j).Name())] = service.Methods().Get(j)
				}
			}
		}
		return true
	})
	return methods
}

// target is what a step of the isolation test does.
type target int

const (
	// creates is a step that creates a record, or needs none.
	creates target = iota
	// names is a step that names a record. In an empty namespace, the record must not be found.
	names
	// lists is a step that selects records. In an empty namespace, it must find none.
	lists
)

// isolationStep is one call that each team makes. In the request and in the wanted text, ROOT is the URL
// of the team's root, MARK its mark, ORIGIN a server and HOOK a receiver of webhooks.
type isolationStep struct {
	method  string
	target  target
	request string
	// want is a text that the response must contain. A read-only method is repeated until its
	// response has the text.
	want string
}

const (
	download = `"source":{"url":"ORIGIN/file"},"destination":{"url":"ROOT/`
	marked   = `"labels":{"a":"MARK"}`
	done     = `"status":"COMPLETED"`
	refusal  = `"code":"failed_precondition"`
)

var isolationSteps = []isolationStep{
	{"CreateGroup", creates, `{"group":{"name":"q",` + marked + `}}`, "MARK"},
	{"CreateCompletionGroup", creates, `{"completionGroup":{"id":"c","webhook":{"url":"HOOK/MARK"},"notifications":[{"channel":"log","success":"{id}"}],` + marked + `}}`, "MARK"},
	{"CreateCompletionGroup", creates, `{"completionGroup":{"id":"copy",` + marked + `,"submit":{"transfer":{"source":{"url":"{destination}"},` +
		`"destination":{"url":"ROOT/{group}-{id}"},"group":"q"}}}}`, "MARK"},
	{"CreateTransfer", creates, `{"transfer":{"id":"t",` + download + `t"},"group":"q","completionGroup":"c","notifications":[{"channel":"log","success":"{id}"}]}}`, "MARK"},
	{"CreateTransfers", creates, `{"start":false,"newDestinations":true,"transfers":[{"id":"u",` + download + `u"},"group":"q"},{"id":"v",` + download + `v"}},` +
		`{"id":"w",` + download + `w"}},{"id":"x",` + download + `t"}}]}`, "transfer t "},
	{"CreateTransfer", creates, `{"start":false,"transfer":{"id":"y",` + download + `u"}}}`, "transfer u "},
	{"WatchTransfers", names, `{"ids":["t"]}`, done},
	{"GetTransfer", names, `{"id":"t"}`, "ROOT/t"},
	{"ReadTransfer", names, `{"id":"t"}`, `"data"`},
	{"LinkContent", names, `{"id":"t"}`, "/v1/transfers/t/content"},
	{"InspectSource", creates, `{"transfer":{"source":{"url":"ROOT/t"}}}`, `"size"`},
	{"FindResult", creates, `{"transfer":{` + download + `t"}}}`, `"id":"t"`},
	{"EnsureTransfer", creates, `{"options":{"start":false},"transfer":{"id":"v",` + download + `v"}}}`, `"outcome":"JOINED"`},
	{"EnsureTransfers", creates, `{"options":{"start":false},"transfers":[{` + download + `w"}}]}`, `"id":"w"`},
	{"ListEntries", creates, `{"url":"ROOT/"}`, `"path":"t"`},
	{"ComparePlaces", creates, `{"source":{"url":"ROOT/t"},"destination":{"url":"ROOT/t"}}`, `"equal":"1"`},
	{"CompareNames", creates, `{"folder":{"url":"ROOT/"},"name":"a","other":"a"}`, `"same":true`},
	{"PlanRemoval", creates, `{"place":{"url":"ROOT/"},"recursive":true}`, `"path":"t"`},
	{"RemoveEntries", creates, `{"place":{"url":"ROOT/"},"entries":[{"path":"gone"}]}`, `"path":"gone"`},
	{"SpoolSource", creates, `{"data":"YQ=="}`, `"size":"1"`},

	{"UpdateTransfer", names, `{"id":"v","group":"q","completionGroup":"copy"}`, `"completionGroup":"copy"`},
	{"GetGroup", names, `{"name":"q"}`, `"v"`},
	{"ListGroups", lists, `{}`, "MARK"},
	{"UpdateGroup", names, `{"name":"q","limit":5}`, "MARK"},
	{"MoveTransfer", names, `{"name":"q","id":"v","where":"BEFORE","other":"u"}`, "MARK"},
	{"PauseGroup", names, `{"name":"q"}`, "MARK"},
	{"StartTransfer", names, `{"id":"v"}`, "MARK"},
	{"ExplainTransfer", names, `{"id":"v"}`, "group q "},
	{"PauseTransfer", names, `{"id":"v"}`, "MARK"},
	{"ResumeTransfer", names, `{"id":"v"}`, "MARK"},
	{"ResumeGroup", names, `{"name":"q"}`, "MARK"},
	{"RetryTransfer", names, `{"id":"t"}`, refusal},
	{"AcknowledgeTransfer", names, `{"id":"t"}`, "MARK"},

	{"AddTransfers", names, `{"id":"copy","transfers":["v"]}`, "MARK"},
	{"GetCompletionGroup", names, `{"id":"copy"}`, `"completed":1`},
	{"EnableCompletionGroup", names, `{"id":"copy"}`, "MARK"},
	{"EnableCompletionGroup", names, `{"id":"c"}`, "MARK"},
	{"GetCompletionGroup", names, `{"id":"copy"}`, `"status":"DONE"`},
	{"GetCompletionGroup", names, `{"id":"c"}`, `"status":"DONE"`},
	{"ListCompletionGroups", lists, `{}`, "MARK"},
	{"ListTransfers", lists, `{"group":"q","statuses":["COMPLETED"],"search":"copy-"}`, "ROOT/copy-v"},
	{"GetSummary", lists, `{}`, `"COMPLETED":3,`},
	{"RetryCompletionGroup", names, `{"id":"c"}`, refusal},
	{"CancelCompletionGroup", names, `{"id":"c"}`, refusal},
	{"GetTask", names, `{"id":"task_copy"}`, `"submitted":["s`},
	{"ListTasks", lists, `{}`, `"transfer":"t"`},
	{"UpdateTask", names, `{"id":"task_c","webhook":{"url":"HOOK/MARK"}}`, ""},
	{"CancelTask", names, `{"id":"task_c"}`, ""},
	{"RedeliverTask", names, `{"id":"task_c"}`, `"completionGroup":"c"`},
	{"GetTask", names, `{"id":"task_c"}`, `"status":"SUCCEEDED"`},
	{"DeleteTask", names, `{"id":"task_c"}`, "{}"},
	{"DeleteCompletionGroup", names, `{"id":"c"}`, "{}"},

	{"CreateRemote", creates, `{"remote":{"name":"r","url":"ROOT/tree/"}}`, "MARK"},
	{"GetRemote", names, `{"name":"r"}`, "MARK"},
	{"ListRemotes", lists, `{}`, "MARK"},
	{"UpdateRemote", names, `{"remote":{"name":"r","readOnly":true},"updateMask":"readOnly"}`, "MARK"},
	{"CreateSync", creates, `{"sync":{"name":"s","template":{"source":{"url":"r:"},"destination":{"url":"ROOT/mirror/"}},"delete":"ALL","webhook":{"url":"HOOK/MARK"}}}`, "ROOT/tree/"},
	{"NameSync", creates, `{"command":"cp","sync":{"name":"s","template":{"source":{"url":"r:"},"destination":{"url":"ROOT/mirror/"}}}}`, `"name":"s"`},
	{"UpdateSync", names, `{"sync":{"name":"s","keepRuns":5},"updateMask":"keepRuns"}`, "MARK"},
	{"AcknowledgeSync", names, `{"name":"s"}`, "MARK"},
	{"PauseSync", names, `{"name":"s"}`, "MARK"},
	{"ResumeSync", names, `{"name":"s"}`, "MARK"},
	{"RunSync", names, `{"name":"s"}`, "MARK"},
	{"WatchSync", names, `{"name":"s","run":1}`, done},
	{"GetSync", names, `{"name":"s"}`, `"new":2`},
	{"ListSyncs", lists, `{}`, "MARK"},
	{"ExplainSync", names, `{"name":"s"}`, "MARK"},
	{"ListSyncEntries", names, `{"name":"s"}`, "MARK"},
	{"VerifySync", names, `{"name":"s"}`, "MARK"},
	{"ApproveSync", names, `{"name":"s"}`, refusal},
	{"CancelSync", names, `{"name":"s"}`, ""},
	{"ListTasks", lists, `{"statuses":["SUCCEEDED"]}`, `"id":"sync_`},
	{"DeleteSync", names, `{"name":"s"}`, "{}"},
	{"DeleteRemote", names, `{"name":"r"}`, "{}"},

	{"CreateWarmSet", creates, `{"warmSet":{"name":"w","download":{"source":{"url":"ROOT/list"},"destination":{"url":"ROOT/warm/"},"group":"q"}}}`, "MARK"},
	{"GetWarmSet", names, `{"name":"w"}`, `"destination":"ROOT/warm/file"`},
	{"ListWarmSets", lists, `{}`, `"successTime"`},
	{"RunWarmSet", names, `{"name":"w"}`, "MARK"},
	{"DeleteWarmSet", names, `{"name":"w"}`, "{}"},

	{"BulkTransfers", lists, `{"action":"CANCEL","ids":["w","t"]}`, `"ids":["w"]`},
	{"BulkTransfers", lists, `{"action":"CANCEL","filter":{"group":"q","statuses":["IDLE"]}}`, `"ids":["u"]`},
	{"CancelTransfer", names, `{"id":"u"}`, ""},
	{"DeleteTransfer", names, `{"id":"u"}`, "{}"},
	{"DeleteGroup", names, `{"name":"q"}`, ""},
}

// TestNothingLeaksBetweenNamespaces lets three teams create and use every kind of record under the same
// names. A fourth namespace has no records, and must find none.
func TestNothingLeaksBetweenNamespaces(t *testing.T) {
	speedtest.Full(t)
	p := newParity(t)
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1000})
	events := &sync.Map{}
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		events.Store(event{r.URL.Path, r.Header.Get("Webhook-Id"), string(body)}, true)
	}))
	defer receiver.Close()
	teams := []team{p.team("default"), p.team("ml", "127.0.0.1/32"), p.team("web", "127.0.0.1/32")}
	empty := p.team("empty", "127.0.0.1/32")
	for _, m := range teams {
		m.local("list", origin.URL("/file")+"\n")
		if err := os.Mkdir(m.file("tree"), 0o700); err != nil {
			t.Fatal(err)
		}
		m.local("tree/of-"+m.name, "small")
		m.local("tree/second", "")
	}
	if err := os.Truncate(teams[1].file("tree/second"), plan.LargeFile+1); err != nil { // it becomes a transfer
		t.Fatal(err)
	}
	methods := scopedMethods()
	untested := scopedMethods()
	for _, step := range isolationSteps {
		delete(untested, step.method)
		fill := func(m team) (request, want string) {
			r := strings.NewReplacer("ROOT", "file://"+m.root, "MARK", "of-"+m.name, "ORIGIN", origin.URL(""), "HOOK", receiver.URL)
			return r.Replace(step.request), r.Replace(step.want)
		}
		if step.target != creates {
			request, want := fill(empty)
			empty.findNothing(methods[step.method], step.target, request, want)
		}
		for _, m := range teams {
			request, want := fill(m)
			if step.target == names && m.name == namespace.Default {
				m.forge(methods[step.method], request)
			}
			m.take(methods[step.method], request, want)
		}
		if step.method == "ListSyncEntries" {
			wantOwnSyncStreams(teams, empty)
		}
		if t.Failed() {
			t.FailNow()
		}
	}
	for name := range untested {
		t.Errorf("the method %s has no step in this test", name)
	}
	for _, m := range teams {
		m.wantOwnEvents(events)
		m.wantOwnLists()
	}
}

// take makes the call of a step.
func (m team) take(method protoreflect.MethodDescriptor, request, want string) {
	m.Helper()
	name := string(method.Name())
	for wait := time.Millisecond; ; wait = min(2*wait, 50*time.Millisecond) {
		code, response := m.call(method, request)
		if name != "SpoolSource" { // the name of spooled content is qualified
			m.wantOwn(name, response)
		}
		switch {
		case code != "not_found" && strings.Contains(response, want):
			return
		case code != "" || (!strings.HasPrefix(name, "Get") && !strings.HasPrefix(name, "List") && name != "ExplainTransfer"):
			m.Fatalf("%s %s in %s: want %s in %.3000s", name, request, m.name, want, response)
		}
		if deadline, _ := m.ctx.Deadline(); time.Until(deadline) < 30*time.Second {
			m.Fatalf("%s %s in %s: still no %s in %.3000s", name, request, m.name, want, response)
		}
		<-time.After(wait)
	}
}

// findNothing makes the call of a step in a namespace without records.
func (m team) findNothing(method protoreflect.MethodDescriptor, target target, request, unwanted string) {
	m.Helper()
	code, response := m.call(method, request)
	m.wantOwn(string(method.Name()), response)
	if (target == names && code != "not_found") || (target == lists && (code != "" || strings.Contains(response, unwanted))) {
		m.Errorf("%s %s without records: %s", method.Name(), request, response)
	}
}

var firstID = regexp.MustCompile(`"(id|ids|name)":\[?"`)

// forge makes the call of a step with the qualified id of another namespace's record.
func (m team) forge(method protoreflect.MethodDescriptor, request string) {
	m.Helper()
	at := firstID.FindStringIndex(request)[1]
	request = request[:at] + namespace.Prefix("ml") + request[at:]
	if code, response := m.call(method, request); code != "invalid_argument" {
		m.Errorf("%s with the forged request %s = %s, want invalid_argument", method.Name(), request, response)
	}
}

// event is a request to a receiver of webhooks.
type event struct{ path, id, body string }

// wantOwnEvents checks the events that a team has received. The events of all teams are the keys of
// the map events.
func (m team) wantOwnEvents(events *sync.Map) {
	m.Helper()
	var subjects []string
	for key := range events.Range {
		c := key.(event)
		if !strings.HasSuffix(c.path, "of-"+m.name) {
			continue
		}
		m.wantOwn("a webhook", c.id+" "+c.body)
		var shown struct{ Subject, Namespace string }
		if err := json.Unmarshal([]byte(c.body), &shown); err != nil || shown.Namespace != strings.TrimPrefix(m.name, namespace.Default) {
			m.Errorf("a webhook of %s: %v, %s", m.name, err, c.body)
		}
		subjects = append(subjects, shown.Subject)
	}
	if !slices.Contains(subjects, "c") || !slices.Contains(subjects, "s") {
		m.Errorf("%s has received events about %q, want c and s", m.name, subjects)
	}
}

// wantOwnSyncStreams reads the GET streams of the sync s, which bypass the handlers of methods.
func wantOwnSyncStreams(teams []team, empty team) {
	for _, stream := range []string{"s?watch", "s/entries"} {
		if _, response := empty.send(http.MethodGet, "/v1/syncs/"+stream, "", nil); !strings.Contains(response, "not_found") {
			empty.Errorf("%s without records: %s", stream, response)
		}
		for _, m := range teams {
			_, response := m.send(http.MethodGet, "/v1/syncs/"+stream, "", nil)
			m.wantOwn(stream, response)
			if !strings.Contains(response, "of-"+m.name) {
				m.Errorf("%s in %s: %s", stream, m.name, response)
			}
			forged := "/v1/syncs/" + url.PathEscape(namespace.Prefix("ml")) + stream
			if _, response := m.send(http.MethodGet, forged, "", nil); !strings.Contains(response, "invalid_argument") {
				m.Errorf("%s in %s: %s", forged, m.name, response)
			}
		}
	}
}

// wantOwnLists reads all transfers in the ways that no step covers: with GET, and with endless
// watches.
func (m team) wantOwnLists() {
	m.Helper()
	for _, path := range []string{"/v1/transfers", "/v1/transfers/t", "/v1/completions"} {
		_, response := m.send(http.MethodGet, path, "", nil)
		m.wantOwn(path, response)
		if !strings.Contains(response, "of-"+m.name) {
			m.Errorf("%s in %s: %s", path, m.name, response)
		}
	}
	req := nodetest.Must(http.NewRequestWithContext(m.ctx, http.MethodGet, "http://"+m.node.Addr()+"/v1/transfers?watch", nil))(m.parity)
	req.Header.Set(apigate.NamespaceHeader, m.name)
	resp := nodetest.Must(http.DefaultClient.Do(req))(m.parity)
	defer func() { _ = resp.Body.Close() }()
	for lines, line := json.NewDecoder(resp.Body), json.RawMessage(nil); !bytes.Contains(line, []byte("of-")); {
		if err := lines.Decode(&line); err != nil {
			m.Fatal(err)
		}
		m.wantOwn("a watched list", string(line))
	}
}

func TestWatchOfAllTransfersStaysInItsNamespace(t *testing.T) {
	p := newParity(t)
	teams := []team{p.team("default"), p.team("ml")}
	for _, m := range teams {
		m.add(nodetest.Between("before", m.local("a", "content"), "file://"+m.file("before")))
	}
	for i, m := range teams {
		for seen, err := range m.c.Watch(m.ctx) {
			m.wantOwn("a watch", nodetest.Must(seen, err)(p).String())
			if seen.GetId() == "after-"+m.name {
				break
			}
			if seen.GetId() == "before" {
				for _, writer := range []team{teams[1-i], m} {
					writer.add(nodetest.Between("after-"+m.name, "file://"+writer.file("a"), "file://"+writer.file("after-"+m.name)))
				}
			}
		}
	}
}

func TestOnlyOperatorsListAllNamespaces(t *testing.T) {
	root := t.TempDir()
	ctx := t.Context()
	n := startNode(t, nodetest.WithRootToken(t, config.Config{FileRoots: []string{root}, EgressAllow: []string{"127.0.0.1"}}))
	addNamespaces(t, n, &pb.Namespace{Name: "ml", Roots: []string{root + "/ml"}, EgressAllow: []string{"127.0.0.1"}})
	for _, at := range []string{"ml/a", "default/a", "ml/b"} {
		ns, name, _ := strings.Cut(at, "/")
		c := nodetest.ClientAs(t, n, nodetest.RootToken, ns)
		_, err := c.Create(ctx, idleTransfer(name, root+"/"+ns), false)
		if err == nil {
			_, err = c.CreateSync(ctx, &pb.CreateSyncRequest{Sync: syncBetween(name, root+"/"+ns+"/from", root+"/"+ns+"/to")})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	list := func(token string, status pb.Sync_Status) string {
		var found []string
		c := nodetest.ClientAs(t, n, token, "")
		for m, err := range c.List(ctx, &pb.ListTransfersRequest{AllNamespaces: true, PageSize: 1, NewestFirst: true}) {
			found = append(found, cmp.Or(client.CodeOf(err), m.GetNamespace()+"/"+m.GetId()))
		}
		found = append(found, "and")
		for m, err := range c.ListSyncs(ctx, &pb.ListSyncsRequest{AllNamespaces: true, PageSize: 1, Statuses: []pb.Sync_Status{status}}) {
			found = append(found, cmp.Or(client.CodeOf(err), m.GetNamespace()+"/"+m.GetName()))
		}
		return strings.Join(found, " ")
	}
	operator := nodetest.IssueToken(t, n, "", "operator")
	if got := list(operator, pb.Sync_IDLE); got != "ml/b default/a ml/a and ml/a ml/b default/a" {
		t.Errorf("an operator gets %s", got)
	}
	if _, body := bodyAs(t, n, operator, "/v1/syncs?allNamespaces=true&statuses=FAILED"); !strings.Contains(body, `"syncs":[]`) {
		t.Errorf("the failed syncs are %s", body)
	}
	for _, role := range [][2]string{{"ml", "admin"}, {"default", "admin"}, {"", "monitor"}} {
		token := nodetest.IssueToken(t, n, role[0], role[1])
		if got := list(token, pb.Sync_IDLE); got != "auth.denied and auth.denied" {
			t.Errorf("%s gets %s", role, got)
		}
		if status, body := bodyAs(t, n, token, "/v1/transfers?allNamespaces=true"); status != http.StatusForbidden {
			t.Errorf("%s gets %d %s", role, status, body)
		}
	}
	for _, query := range []string{"watch", "group=q"} {
		if status, body := bodyAs(t, n, operator, "/v1/transfers?allNamespaces=true&"+query); status != http.StatusBadRequest {
			t.Errorf("listing all namespaces with %s = %d %s, want 400", query, status, body)
		}
	}
	_, err := nodetest.ClientAs(t, n, nodetest.RootToken, "").Bulk(ctx, &pb.BulkTransfersRequest{
		Action: pb.BulkTransfersRequest_CANCEL,
		Filter: &pb.ListTransfersRequest{AllNamespaces: true},
	})
	if client.CodeOf(err) != string(errcode.Filter) {
		t.Errorf("a bulk action in all namespaces: %v", err)
	}
}
