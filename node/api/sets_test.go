package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/node/api/rpctest"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/task"
)

const goodGroup = `{"group":{"name":"g1","behavior":"PARALLEL","limit":2,"strictOrder":true,"labels":{"team":"a"}}}`

func TestGroupsAreIdempotentByName(t *testing.T) {
	a := startAPI(t, nil)
	status, first := a.post(t, "GroupService/CreateGroup", goodGroup)
	if status != http.StatusOK || !strings.Contains(first, `"limit":2,"strictOrder":true,"paused":false`) {
		t.Fatalf("CreateGroup = %d %s, want 200 and a group with limit 2 and strict order that is not paused", status, first)
	}
	if status, again := a.post(t, "GroupService/CreateGroup", goodGroup); status != http.StatusOK || again != first {
		t.Errorf("again: %d %s", status, again)
	}
	status, body := a.post(t, "GroupService/CreateGroup", strings.Replace(goodGroup, `"limit":2`, `"limit":3`, 1))
	wantFailure(t, status, body, http.StatusConflict, errcode.IDConflict, "group.name")
	status, body = a.post(t, "GroupService/CreateGroup", `{"group":{"name":"g2","behavior":"SERIALIZED"}}`)
	if status != http.StatusOK || !strings.Contains(body, `"behavior":"SERIALIZED","limit":1`) {
		t.Errorf("CreateGroup of a serialized group = %d %s, want 200, SERIALIZED and limit 1", status, body)
	}
}

func TestGroupChanges(t *testing.T) {
	a := startAPI(t, nil)
	a.post(t, "GroupService/CreateGroup", goodGroup)
	for _, step := range []struct{ method, body, want string }{
		{"UpdateGroup", `{"name":"g1","etag":"v1","limit":0,"strictOrder":false}`, `"limit":0,"strictOrder":false`},
		{"UpdateGroup", `{"name":"g1","behavior":"SERIALIZED"}`, `"behavior":"SERIALIZED","limit":0`},
		{"PauseGroup", `{"name":"g1"}`, `"paused":true`},
		{"PauseGroup", `{"name":"g1"}`, `"paused":true`},
		{"ResumeGroup", `{"name":"g1"}`, `"paused":false`},
		{"MoveTransfer", `{"name":"g1","id":"t1","where":"BEFORE","other":"t2"}`, `"name":"g1"`},
		{"MoveTransfer", `{"name":"g1","id":"t1","where":"PLAY_FROM_HERE"}`, `"name":"g1"`},
		{"GetGroup", `{"name":"g1"}`, `"members":{"total":0,"running":0,"queued":0,"paused":0,"order":[]}`},
		{"DeleteGroup", `{"name":"g1"}`, `{}`},
	} {
		if status, body := a.post(t, "GroupService/"+step.method, step.body); status != http.StatusOK || !strings.Contains(body, step.want) {
			t.Errorf("%s = %d %s, want 200 and %s", step.method, status, body, step.want)
		}
	}
	want := []group.Move{{ID: "t1", Where: group.Before, Other: "t2"}, {ID: "t1", Where: group.PlayFromHere}}
	if !slices.Equal(a.sets.moves, want) {
		t.Errorf("moves: %+v", a.sets.moves)
	}
	status, body := a.post(t, "GroupService/GetGroup", `{"name":"g1"}`)
	wantFailure(t, status, body, http.StatusNotFound, errcode.GroupNotFound, "")
}

func TestGroupETag(t *testing.T) {
	a := startAPI(t, nil)
	a.post(t, "GroupService/CreateGroup", goodGroup)
	a.post(t, "GroupService/UpdateGroup", `{"name":"g1","etag":"v1","limit":4}`)
	status, body := a.post(t, "GroupService/UpdateGroup", `{"name":"g1","etag":"v1","limit":5}`)
	wantFailure(t, status, body, http.StatusPreconditionFailed, errcode.Stale, "")
}

func TestCompletionGroupLife(t *testing.T) {
	a := startAPI(t, nil)
	const create = `{"completionGroup":{"id":"c1","exec":"notify","labels":{"team":"a"},"startOnEnable":false,` +
		`"autoEnableAfter":"3600.5s","deadline":"2999-01-01T00:00:00Z","policy":"QUORUM","quorum":2,` +
		`"notifications":[{"channel":"log","success":"{id} is done","ttl":"60s"},{"channel":"ops","failure":"{error}"}]}}`
	status, first := a.post(t, "CompletionService/CreateCompletionGroup", create)
	if status != http.StatusOK {
		t.Fatalf("CreateCompletionGroup = %d %s, want 200", status, first)
	}
	for _, want := range []string{
		`"id":"c1","enabled":false,"status":"OPEN","members":{"total":0,"completed":0,"failed":0,"canceled":0,"waitingOn":[]}`,
		`"exec":"notify"`, `"policy":"QUORUM","quorum":2`, `"autoEnableAfter":"3600.500s"`, `"startOnEnable":false`,
		`{"channel":"log","success":"{id} is done","failure":"","tag":"","ttl":"60s"}`,
	} {
		if !strings.Contains(first, want) {
			t.Errorf("%s is not in %s", want, first)
		}
	}
	if status, again := a.post(t, "CompletionService/CreateCompletionGroup", create); status != http.StatusOK || again != first {
		t.Errorf("again: %d %s", status, again)
	}
	status, body := a.post(t, "CompletionService/CreateCompletionGroup", strings.Replace(create, `"quorum":2`, `"quorum":3`, 1))
	wantFailure(t, status, body, http.StatusConflict, errcode.IDConflict, "completionGroup.id")

	status, body = a.post(t, "CompletionService/AddTransfers", `{"id":"c1","transfers":["none"]}`)
	wantFailure(t, status, body, http.StatusNotFound, errcode.NotFound, "transfers")
	for _, step := range []struct{ method, body, want string }{
		{"AddTransfers", `{"id":"c1","transfers":["t2","t1","t2"]}`, `"total":2,"completed":0,"failed":0,"canceled":0,"waitingOn":["t1","t2"]`},
		{"EnableCompletionGroup", `{"id":"c1"}`, `"enabled":true,"status":"ENABLED"`},
		{"EnableCompletionGroup", `{"id":"c1"}`, `"enabled":true,"status":"ENABLED"`},
	} {
		if status, body := a.post(t, "CompletionService/"+step.method, step.body); status != http.StatusOK || !strings.Contains(body, step.want) {
			t.Errorf("%s = %d %s, want 200 and %s", step.method, status, body, step.want)
		}
	}
	status, body = a.post(t, "CompletionService/AddTransfers", `{"id":"c1","transfers":["t3"]}`)
	wantFailure(t, status, body, http.StatusConflict, errcode.CompletionEnabled, "")
	status, body = a.post(t, "CompletionService/RetryCompletionGroup", `{"id":"c1"}`)
	wantFailure(t, status, body, http.StatusConflict, errcode.State, "")
	if status, body := a.post(t, "CompletionService/DeleteCompletionGroup", `{"id":"c1"}`); status != http.StatusOK || body != "{}" {
		t.Errorf("DeleteCompletionGroup = %d %s, want 200 {}", status, body)
	}
	status, body = a.post(t, "CompletionService/GetCompletionGroup", `{"id":"c1"}`)
	wantFailure(t, status, body, http.StatusNotFound, errcode.CompletionNotFound, "")
}

func TestCompletionGroupDefaults(t *testing.T) {
	a := startAPI(t, nil)
	status, body := a.post(t, "CompletionService/CreateCompletionGroup", `{"completionGroup":{}}`)
	var got struct {
		ID, Policy    string
		StartOnEnable bool
		Task          *struct{}
	}
	if err := json.Unmarshal([]byte(body), &got); err != nil || status != http.StatusOK {
		t.Fatalf("CreateCompletionGroup without fields = %d %s, want 200 and JSON", status, body)
	}
	if len(got.ID) != 26 || got.Policy != "ALL_FINISHED" || !got.StartOnEnable || got.Task != nil {
		t.Errorf("the group without fields is %s, want an id of 26 characters, ALL_FINISHED, startOnEnable and no task", body)
	}
}

// A generated secret is returned only once, by the call that created the group.
func TestMadeSecretIsShownOnce(t *testing.T) {
	a := startAPI(t, nil)
	const create = `{"completionGroup":{"id":"c1","webhook":{"url":"https://hook.example/?token=CANARY"}}}`
	status, body := a.post(t, "CompletionService/CreateCompletionGroup", create)
	var got struct{ Webhook struct{ URL, Secret string } }
	if err := json.Unmarshal([]byte(body), &got); err != nil || status != http.StatusOK {
		t.Fatalf("CreateCompletionGroup with a webhook = %d %s, want 200 and JSON", status, body)
	}
	if got.Webhook.Secret != a.sets.completions["c1"].State.Spec.Task.Secret || len(got.Webhook.Secret) != len("whsec_")+44 ||
		got.Webhook.URL != "https://hook.example/" {
		t.Fatalf("the new group shows %+v, want the stored secret (whsec_ and 44 characters) and the URL without its query", got)
	}
	for method, request := range map[string]string{
		"CreateCompletionGroup": create, "GetCompletionGroup": `{"id":"c1"}`, "ListCompletionGroups": `{}`,
		"EnableCompletionGroup": `{"id":"c1"}`,
	} {
		status, body := a.post(t, "CompletionService/"+method, request)
		if status != http.StatusOK || strings.Contains(body, "whsec_") || strings.Contains(body, "CANARY") {
			t.Errorf("%s = %d %s, want 200 without the secret and the query", method, status, body)
		}
	}
	status, body = a.post(t, "CompletionService/CreateCompletionGroup", strings.Replace(create, "hook.example", "other.example", 1))
	wantFailure(t, status, body, http.StatusConflict, errcode.IDConflict, "completionGroup.id")
	if strings.Contains(a.logs.String(), "whsec_") {
		t.Errorf("the log holds the secret: %s", a.logs)
	}
}

// TestCompletionGroupAgain replaces a group that has ended. The webhook keeps the secret that its
// receiver knows.
func TestCompletionGroupAgain(t *testing.T) {
	a := startAPI(t, nil)
	const group, again = `"completionGroup":{"id":"c1","webhook":{"url":"https://hook.example/"}}`, `,"again":true}`
	status, body := a.post(t, "CompletionService/CreateCompletionGroup", "{"+group+again)
	if status != http.StatusOK || !strings.Contains(body, "whsec_") {
		t.Fatalf("the first one: %d %s", status, body)
	}
	secret := a.sets.completions["c1"].State.Spec.Task.Secret
	ended := a.sets.completions["c1"]
	ended.State.Phase = completion.PhaseDone
	a.sets.completions["c1"] = ended
	status, body = a.post(t, "CompletionService/CreateCompletionGroup", "{"+group+"}")
	if status != http.StatusOK || !strings.Contains(body, `"status":"DONE"`) {
		t.Errorf("the same once more: %d %s", status, body)
	}
	status, body = a.post(t, "CompletionService/CreateCompletionGroup", "{"+group+again)
	if status != http.StatusOK || !strings.Contains(body, `"status":"OPEN"`) || strings.Contains(body, "whsec_") {
		t.Errorf("again: %d %s", status, body)
	}
	if now := a.sets.completions["c1"].State.Spec.Task.Secret; now != secret {
		t.Errorf("signed with %s, was %s", now, secret)
	}
}

func TestGivenSecretIsNeverShown(t *testing.T) {
	a := startAPI(t, nil)
	secret := translate.NewSecret()
	create := `{"completionGroup":{"id":"c1","webhook":{"url":"https://hook.example/","secret":"` + secret + `"}}}`
	for range 2 {
		if status, body := a.post(t, "CompletionService/CreateCompletionGroup", create); status != http.StatusOK || strings.Contains(body, secret) {
			t.Errorf("CreateCompletionGroup with a given secret = %d %s, want 200 without the secret", status, body)
		}
	}
	other := strings.Replace(create, secret, translate.NewSecret(), 1)
	status, body := a.post(t, "CompletionService/CreateCompletionGroup", other)
	wantFailure(t, status, body, http.StatusConflict, errcode.IDConflict, "completionGroup.id")
}

func TestSubmitTemplate(t *testing.T) {
	a := startAPI(t, nil)
	status, body := a.post(t, "CompletionService/CreateCompletionGroup",
		`{"completionGroup":{"id":"c1","submit":{"transfer":{"source":{"url":"https://mirror.example/{name}?sig=CANARY"},`+
			`"destination":{"url":"s3://archive/{group}/{name}"},"headers":[{"name":"X","value":"CANARY"}],"labels":{"from":"{id}"}}}}}`)
	if status != http.StatusOK || strings.Contains(body, "CANARY") ||
		!strings.Contains(body, `"source":{"url":"https://mirror.example/{name}"`) ||
		!strings.Contains(body, `"destination":{"url":"s3://archive/{group}/{name}"`) {
		t.Fatalf("CreateCompletionGroup with a template = %d %s, want 200 and both URLs with their variables, without CANARY", status, body)
	}
	spec := a.sets.completions["c1"].State.Spec.Task.Template
	if spec.Source.URL() != "https://mirror.example/{name}?sig=CANARY" || spec.Labels["from"] != "{id}" {
		t.Errorf("the stored template is %+v, want the whole source URL and the label from={id}", spec)
	}
}

func fullTask() actors.Task {
	return actors.Task{ETag: "v2", State: task.State{
		ID: "task1", CompletionGroup: "c1", Phase: task.PhasePending, Attempts: 2,
		Spec: task.Spec{Kind: task.Webhook, URL: "https://hook.example/in?CANARY", Secret: "whsec_CANARY"},
		History: []task.Attempt{
			{Start: fakeEpoch, End: fakeEpoch.Add(time.Second), Node: "n1", Status: 503, Output: "busy", Err: errcode.Errorf(errcode.WebhookStatus, "it answered 503")},
			{Start: fakeEpoch, End: fakeEpoch, Node: "n2", HasExit: true},
		},
		NotBefore: fakeEpoch.Add(time.Minute), Created: fakeEpoch,
		Err: errcode.Errorf(errcode.WebhookStatus, "it answered 503"),
	}}
}

func TestTasks(t *testing.T) {
	a := startAPI(t, nil)
	a.sets.tasks["task1"] = fullTask()
	status, body := a.post(t, "TaskService/GetTask", `{"id":"task1"}`)
	if status != http.StatusOK || strings.Contains(body, "CANARY") {
		t.Fatalf("GetTask = %d %s, want 200 without CANARY", status, body)
	}
	for _, want := range []string{
		`"id":"task1","status":"PENDING","kind":"WEBHOOK","completionGroup":"c1"`, `"target":"https://hook.example/in"`,
		`"nextAttemptTime":"2026-05-04T03:03:01Z"`, `"statusCode":503,"output":"busy"`, `"exitCode":0`,
		`"error":{"code":"webhook.status"`,
	} {
		if !strings.Contains(body, want) {
			t.Errorf("%s is not in %s", want, body)
		}
	}
	status, body = a.post(t, "TaskService/RedeliverTask", `{"id":"task1"}`)
	wantFailure(t, status, body, http.StatusConflict, errcode.State, "")
	status, body = a.post(t, "TaskService/UpdateTask", `{"id":"task1","webhook":{"url":"https://new.example?CANARY","timeout":"60s","headers":[{"name":"x-key","value":"CANARY"}]}}`)
	if status != http.StatusOK || !strings.Contains(body, `"target":"https://new.example/"`) || strings.Contains(body, "CANARY") {
		t.Errorf("UpdateTask = %d %s, want 200 and the target https://new.example/, without CANARY", status, body)
	}
	status, body = a.post(t, "TaskService/UpdateTask", `{"id":"task1","webhook":{"headers":[{"name":"webhook-id","value":"CANARY"}]}}`)
	wantFailure(t, status, body, http.StatusBadRequest, errcode.HeaderResrvd, "webhook.headers")
	status, body = a.post(t, "TaskService/UpdateTask", `{"id":"task1"}`)
	wantFailure(t, status, body, http.StatusBadRequest, errcode.JSON, "webhook")
	if status, body = a.post(t, "TaskService/CancelTask", `{"id":"task1"}`); !strings.Contains(body, `"status":"DEAD_LETTER"`) {
		t.Errorf("CancelTask = %d %s, want the status DEAD_LETTER", status, body)
	}
	if status, body = a.post(t, "TaskService/DeleteTask", `{"id":"task1"}`); status != http.StatusOK {
		t.Errorf("DeleteTask = %d %s, want 200", status, body)
	}
	status, body = a.post(t, "TaskService/GetTask", `{"id":"none"}`)
	wantFailure(t, status, body, http.StatusNotFound, errcode.TaskNotFound, "")
}

func TestListsOfSets(t *testing.T) {
	a := startAPI(t, nil)
	for i := range 10 {
		phase := task.PhaseSucceeded
		if i%3 == 0 {
			phase = task.PhaseDeadLetter
		}
		id := fmt.Sprintf("x%d", i)
		a.sets.tasks[id] = actors.Task{State: task.State{ID: id, Phase: phase}}
		a.sets.groups[id] = actors.Group{State: group.State{Spec: group.Spec{Name: id}}}
	}
	client := godwitv1connect.NewTaskServiceClient(rpctest.Client(a.Client(), a.URL))
	for want, req := range map[string]*pb.ListTasksRequest{
		"x0 x1 x2 x3 x4 x5 x6 x7 x8 x9": {PageSize: 4},
		"x0 x3 x6 x9":                   {PageSize: 2, Statuses: []pb.Task_Status{pb.Task_DEAD_LETTER}},
		"":                              {PageSize: 2, Statuses: []pb.Task_Status{pb.Task_RUNNING}},
	} {
		var ids []string
		for {
			page, err := client.ListTasks(t.Context(), req)
			if err != nil {
				t.Fatal(err)
			}
			if len(page.GetTasks()) > int(req.GetPageSize()) {
				t.Errorf("a page of %d", len(page.GetTasks()))
			}
			for _, m := range page.GetTasks() {
				ids = append(ids, m.GetId())
			}
			req.PageToken = page.GetNextPageToken()
			if req.PageToken == "" {
				break
			}
		}
		if got := strings.Join(ids, " "); got != want {
			t.Errorf("the pages of ListTasks(%v) have %q, want %q", req.GetStatuses(), got, want)
		}
	}
	status, body := a.post(t, "GroupService/ListGroups", `{"pageSize":1}`)
	var page struct{ NextPageToken string }
	if err := json.Unmarshal([]byte(body), &page); err != nil || status != http.StatusOK || page.NextPageToken == "" {
		t.Fatalf("ListGroups with pageSize 1 = %d %s, want 200 and a nextPageToken", status, body)
	}
	// A token is valid only for the list that it came from.
	status, body = a.post(t, "TaskService/ListTasks", `{"pageToken":"`+page.NextPageToken+`"}`)
	wantFailure(t, status, body, http.StatusBadRequest, errcode.PageToken, "pageToken")
	if status, body = a.post(t, "GroupService/ListGroups", `{"pageToken":"`+page.NextPageToken+`"}`); status != http.StatusOK || strings.Contains(body, `"x0"`) {
		t.Errorf("the second page of ListGroups = %d %s, want 200 without x0", status, body)
	}
}

// A call with a filter that matches nothing does not examine all entries.
func TestListsOfSetsEnd(t *testing.T) {
	calls := 0
	numbers := kind[int, int]{name: func(n int) string { return fmt.Sprint(n) }}
	fetch := func(context.Context, string, int) ([]int, bool, error) {
		calls++
		return make([]int, maxPage), true, nil
	}
	page, next, err := numbers.page(t.Context(), pageTokens{keys: keysOf("k")}, &pb.ListTasksRequest{}, fetch, func(int) bool { return false })
	if err != nil || len(page) != 0 || next == "" || calls != maxExamined/maxPage {
		t.Errorf("%v, %q, %v after %d calls", page, next, err, calls)
	}
}
