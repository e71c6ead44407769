package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/internal/speedtest"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// TestBadSets sends invalid requests about groups and tasks. No request may reach the sets, and no
// response may repeat a value.
func TestBadSets(t *testing.T) {
	speedtest.Slow(t)
	completion := func(fields string) string { return `{"completionGroup":{` + fields + `}}` }
	submit := func(fields string) string {
		return completion(`"id":"c1","submit":{"transfer":{"source":{"url":"https://h/{name}"},"destination":{"url":"file:///srv/{name}"},` + fields + `}}`)
	}
	ids := make([]string, 100_001)
	for i := range ids {
		ids[i] = fmt.Sprint("t", i)
	}
	many, err := json.Marshal(ids)
	if err != nil {
		t.Fatal(err)
	}
	const (
		create = "CompletionService/CreateCompletionGroup"
		group  = "GroupService/CreateGroup"
	)
	rows := []struct {
		name, method, body string
		code               errcode.Code
		field              string
	}{
		// Ids and names.
		{"group missing", group, `{}`, errcode.JSON, "group"},
		{"group without a name", group, `{"group":{}}`, errcode.ID, "group.name"},
		{"group a/b", group, `{"group":{"name":"a/b"}}`, errcode.ID, "group.name"},
		{"group of 129", group, `{"group":{"name":"` + strings.Repeat("a", 129) + `"}}`, errcode.ID, "group.name"},
		{"get group ..", "GroupService/GetGroup", `{"name":".."}`, errcode.ID, "name"},
		{"delete nothing", "GroupService/DeleteGroup", `{}`, errcode.ID, "name"},
		{"completion missing", create, `{}`, errcode.JSON, "completionGroup"},
		{"completion with dot", create, completion(`"id":"a.b"`), errcode.ID, "completionGroup.id"},
		{"get completion", "CompletionService/GetCompletionGroup", `{"id":"a.b"}`, errcode.ID, "id"},
		{"delete completion", "CompletionService/DeleteCompletionGroup", `{"id":"%2f"}`, errcode.ID, "id"},
		{"enable nothing", "CompletionService/EnableCompletionGroup", `{}`, errcode.ID, "id"},
		{"get task", "TaskService/GetTask", `{"id":"ü"}`, errcode.ID, "id"},
		{"redeliver nothing", "TaskService/RedeliverTask", `{}`, errcode.ID, "id"},

		// Fields that only the server sets.
		{"paused", group, `{"group":{"name":"g","paused":true}}`, errcode.Field, "group.paused"},
		{"members", group, `{"group":{"name":"g","members":{}}}`, errcode.Field, "group.members"},
		{"enabled", create, completion(`"enabled":true`), errcode.Field, "completionGroup.enabled"},
		{"status", create, completion(`"status":"DONE"`), errcode.Field, "completionGroup.status"},
		{"parent", create, completion(`"parent":"CANARY"`), errcode.Field, "completionGroup.parent"},
		{"create time", create, completion(`"createTime":"2026-01-01T00:00:00Z"`), errcode.Field, "completionGroup.createTime"},

		// Values.
		{"limit -1", group, `{"group":{"name":"g","limit":-1}}`, errcode.Limit, "group.limit"},
		{"limit many", group, `{"group":{"name":"g","limit":"CANARY"}}`, errcode.Limit, "group.limit"},
		{"new limit -1", "GroupService/UpdateGroup", `{"name":"g","limit":-1}`, errcode.Limit, "limit"},
		{"behavior", group, `{"group":{"name":"g","behavior":"CANARY"}}`, errcode.Enum, "group.behavior"},
		{"policy", create, completion(`"policy":"CANARY"`), errcode.Enum, "completionGroup.policy"},
		{"quorum of none", create, completion(`"policy":"QUORUM"`), errcode.Policy, "completionGroup.quorum"},
		{"quorum without policy", create, completion(`"quorum":1`), errcode.Policy, "completionGroup.quorum"},
		{"quorum -1", create, completion(`"policy":"QUORUM","quorum":-1`), errcode.Policy, "completionGroup.quorum"},
		{"deadline in the past", create, completion(`"deadline":"2001-01-01T00:00:00Z"`), errcode.Duration, "completionGroup.deadline"},
		{"deadline", create, completion(`"deadline":"CANARY"`), errcode.JSON, "completionGroup.deadline"},
		{"duration as a word", create, completion(`"autoEnableAfter":"CANARY"`), errcode.Duration, "completionGroup.autoEnableAfter"},
		{"duration as a number", create, completion(`"autoEnableAfter":60`), errcode.Duration, "completionGroup.autoEnableAfter"},
		{"duration in Go's way", create, completion(`"autoEnableAfter":"1h0m0s"`), errcode.Duration, "completionGroup.autoEnableAfter"},
		{"duration of a thousand years", create, completion(`"autoEnableAfter":"31557600000s"`), errcode.Duration, "completionGroup.autoEnableAfter"},
		{"duration -1", create, completion(`"autoEnableAfter":"-1s"`), errcode.Duration, "completionGroup.autoEnableAfter"},
		{"ttl", create, completion(`"notifications":[{"channel":"log","ttl":"x"}]`), errcode.Duration, "completionGroup.notifications[0].ttl"},

		// Tasks.
		{"two tasks", create, completion(`"webhook":{"url":"https://CANARY/"},"exec":"notify"`), errcode.Field, "completionGroup.exec"},
		{"three tasks", create, completion(`"webhook":{"url":"https://CANARY/"},"submit":{}`), errcode.Field, "completionGroup.submit"},
		{"unknown command", create, completion(`"exec":"CANARY"`), errcode.Command, "completionGroup.exec"},
		{"path as command", create, completion(`"exec":"/bin/CANARY"`), errcode.Command, "completionGroup.exec"},
		{"unknown channel", create, completion(`"notifications":[{"channel":"log"},{"channel":"CANARY"}]`), errcode.Channel, "completionGroup.notifications[1].channel"},
		{"webhook without URL", create, completion(`"webhook":{}`), errcode.URLEmpty, "completionGroup.webhook.url"},
		{"webhook of another scheme", create, completion(`"webhook":{"url":"file:///CANARY"}`), errcode.URLScheme, "completionGroup.webhook.url"},
		{"short secret", create, completion(`"webhook":{"url":"https://h/","secret":"whsec_CANARY"}`), errcode.Secret, "completionGroup.webhook.secret"},
		{"submit of nothing", create, completion(`"submit":{}`), errcode.JSON, "completionGroup.submit.transfer"},
		{"submit with an id", create, submit(`"id":"x"`), errcode.Template, "completionGroup.submit.transfer.id"},
		{"submit into itself", create, submit(`"completionGroup":"c1"`), errcode.Members, "completionGroup.submit.transfer.completionGroup"},
		{"submit into itself by variable", create, submit(`"completionGroup":"{group}"`), errcode.Members, "completionGroup.submit.transfer.completionGroup"},
		{"submit of an unknown variable", create, submit(`"labels":{"a":"{CANARY}"}`), errcode.Template, "completionGroup.submit.transfer.labels"},
		{"submit of a lone brace", create, strings.Replace(submit(`"priority":"LOW"`), "srv/{name}", "srv/{name", 1), errcode.Template, "completionGroup.submit.transfer.destination.url"},
		{"submit of a bad transfer", create, submit(`"connections":1000`), errcode.Connections, "completionGroup.submit.transfer.connections"},
		{"submit of a done transfer", create, submit(`"status":"COMPLETED"`), errcode.Field, "completionGroup.submit.transfer.status"},
		{"submit of a bad scheme", create, strings.Replace(submit(`"priority":"LOW"`), "https:", "gopher:", 1), errcode.URLScheme, "completionGroup.submit.transfer.source.url"},

		// Members.
		{"no members", "CompletionService/AddTransfers", `{"id":"c1"}`, errcode.Members, "transfers"},
		{"100 001 members", "CompletionService/AddTransfers", `{"id":"c1","transfers":` + string(many) + `}`, errcode.Members, "transfers"},
		{"member a/b", "CompletionService/AddTransfers", `{"id":"c1","transfers":["a","a/b"]}`, errcode.ID, "transfers"},
		{"move nothing", "GroupService/MoveTransfer", `{"name":"g"}`, errcode.ID, "id"},
		{"move nowhere", "GroupService/MoveTransfer", `{"name":"g","id":"a"}`, errcode.Enum, "where"},
		{"move before nothing", "GroupService/MoveTransfer", `{"name":"g","id":"a","where":"BEFORE"}`, errcode.ID, "other"},
		{"move before itself", "GroupService/MoveTransfer", `{"name":"g","id":"a","where":"BEFORE","other":"a"}`, errcode.Members, "other"},
		{"move first of another", "GroupService/MoveTransfer", `{"name":"g","id":"a","where":"FIRST","other":"b"}`, errcode.Field, "other"},

		// Lists.
		{"page size -1", "GroupService/ListGroups", `{"pageSize":-1}`, errcode.PageSize, "pageSize"},
		{"page size 10^9", "CompletionService/ListCompletionGroups", `{"pageSize":1000000000}`, errcode.PageSize, "pageSize"},
		{"page token", "TaskService/ListTasks", `{"pageToken":"CANARY"}`, errcode.PageToken, "pageToken"},
		{"no status", "TaskService/ListTasks", `{"statuses":["STATUS_UNSPECIFIED"]}`, errcode.Filter, "statuses"},
		{"unknown status", "CompletionService/ListCompletionGroups", `{"statuses":["CANARY"]}`, errcode.Enum, "statuses[0]"},
		{"sort", "GroupService/ListGroups", `{"sort":"CANARY"}`, errcode.JSON, "sort"},

		// JSON.
		{"unknown field", create, completion(`"x":"CANARY"`), errcode.JSON, "completionGroup.x"},
		{"duplicate key", create, completion(`"exec":"a","exec":"b"`), errcode.JSON, "completionGroup.exec"},
		{"trailing bytes", "GroupService/ListGroups", `{}x`, errcode.JSON, ""},
		{"array", "TaskService/ListTasks", `[]`, errcode.JSON, ""},
	}
	a := startAPI(t, nil)
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			status, answer := a.post(t, row.method, row.body)
			if strings.Contains(answer, "CANARY") {
				t.Errorf("the answer repeats a value: %s", answer)
			}
			wantFailure(t, status, answer, row.code.Info().HTTP, row.code, row.field)
		})
	}
	if a.sets.creates != 0 {
		t.Errorf("%d bad requests reached the sets", a.sets.creates)
	}
}

func TestNodeWithoutCommandsAndChannels(t *testing.T) {
	a := startAPI(t, func(c *Config) {
		c.Commands = nil
		c.Channels = nil
	})
	status, body := a.post(t, "CompletionService/CreateCompletionGroup", `{"completionGroup":{"exec":"notify"}}`)
	wantFailure(t, status, body, 403, errcode.Command, "completionGroup.exec")
	status, body = a.post(t, "CompletionService/CreateCompletionGroup", `{"completionGroup":{"notifications":[{"channel":"ops"}]}}`)
	wantFailure(t, status, body, 400, errcode.Channel, "completionGroup.notifications[0].channel")
	if status, body := a.post(t, "CompletionService/CreateCompletionGroup", `{"completionGroup":{"notifications":[{"channel":"log","success":"done"}]}}`); status != 200 {
		t.Errorf("CreateCompletionGroup with the channel log = %d %s, want 200", status, body)
	}
}

// Binary messages can carry values that JSON cannot express.
func TestBinarySetsOutOfRange(t *testing.T) {
	n := translate.Names{}
	for code, m := range map[errcode.Code]*pb.CompletionGroup{
		errcode.Enum:     {Policy: 99},
		errcode.Duration: {AutoEnableAfter: &durationpb.Duration{Seconds: 1 << 40}},
		errcode.JSON:     {Deadline: &timestamppb.Timestamp{Nanos: -1}},
	} {
		if _, _, e := n.ToCompletionSpec(m); e == nil || e.Code != code {
			t.Errorf("ToCompletionSpec(%v): %v, want %s", m, e, code)
		}
	}
	if _, e := translate.ToGroupSpec(&pb.Group{Name: "g", Behavior: 99}); e == nil || e.Code != errcode.Enum {
		t.Errorf("ToGroupSpec with the behavior 99: %v, want %s", e, errcode.Enum)
	}
	if _, e := translate.ToGroupChange(&pb.UpdateGroupRequest{Behavior: 99}); e == nil || e.Code != errcode.Enum {
		t.Errorf("ToGroupChange with the behavior 99: %v, want %s", e, errcode.Enum)
	}
}
