//go:build integration || race

package systemtest

import (
	"encoding/binary"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"go.yaml.in/yaml/v4"

	"godwit/internal/speedtest"
	"godwit/node/api/openapi"
	"godwit/node/config"
	"godwit/node/nodetest"
)

// apiSchema is the part of a schema that says which fields must or must not be sent.
type apiSchema struct {
	Ref        string `yaml:"$ref"`
	Type       string
	Format     string
	Enum       []string
	Items      *apiSchema
	Properties map[string]apiSchema
	Required   []string
	ReadOnly   bool `yaml:"readOnly"`
	Examples   []map[string]any
}

// describedNode is a node that is called as its OpenAPI document says.
type describedNode struct {
	*badNode
	schemas map[string]apiSchema
	methods map[string]describedMethod
	// proven has SCHEMA.FIELD for each field without which a request was refused.
	proven map[string]bool
}

type describedMethod struct {
	path, media       string
	request, response apiSchema
}

func startDescribed(t *testing.T) *describedNode {
	t.Helper()
	type body struct {
		Content map[string]struct{ Schema apiSchema }
	}
	var doc struct {
		Paths map[string]map[string]struct {
			RequestBody body `yaml:"requestBody"`
			Responses   map[string]body
		}
		Components struct{ Schemas map[string]apiSchema }
	}
	if err := yaml.Unmarshal(openapi.Document, &doc); err != nil {
		t.Fatal(err)
	}
	d := &describedNode{schemas: doc.Components.Schemas, methods: map[string]describedMethod{}, proven: map[string]bool{}}
	for route, operations := range doc.Paths {
		post := operations["post"]
		for media, request := range post.RequestBody.Content {
			d.methods[path.Base(route)] = describedMethod{route, media, request.Schema, post.Responses["200"].Content[media].Schema}
		}
	}
	issuer := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(issuer.Close)
	d.badNode = startBad(t, func(c *config.Config) {
		*c = nodetest.WithRootToken(t, *c)
		c.Issuers = map[string]config.Issuer{"sso": {URL: issuer.URL, Audience: config.Audiences{"godwit"}}}
		c.Links = map[string]config.Link{"satellite": {Rate: "1G"}}
		c.DataDir = speedtest.MemoryDir(t)
		t.Run("a stopped node for DeleteNode", func(t *testing.T) { startNode(t, config.Config{Name: "n2", DataDir: c.DataDir}) })
	})
	return d
}

// call sends a request to the servers and folders of the test. It returns the messages of the response, and
// the failure or "".
func (d *describedNode) call(name string, request any) (messages []any, failure string) {
	method := d.methods[name]
	encoded, err := json.Marshal(request)
	if err != nil {
		d.t.Fatal(err)
	}
	body := strings.NewReplacer("https://example.com", d.origin.URL(""), "/srv/files", d.root).Replace(string(encoded))
	streamed := method.media != "application/json"
	if streamed {
		body = string(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body)))) + body
	}
	got := d.send(http.MethodPost, method.path, body, "Content-Type", method.media, "Authorization", "Bearer "+nodetest.RootToken)
	if got.status != http.StatusOK {
		return nil, got.body
	}
	decode := func(text string) (message any) {
		if err := json.Unmarshal([]byte(text), &message); err != nil {
			d.t.Fatalf("decoding the response of %s: %v", name, err)
		}
		return message
	}
	if !streamed {
		return []any{decode(got.body)}, ""
	}
	rest := got.body
	for rest[0] == 0 {
		end := 5 + binary.BigEndian.Uint32([]byte(rest[1:5]))
		messages = append(messages, decode(rest[5:end]))
		rest = rest[end:]
	}
	return messages, strings.TrimPrefix(rest[5:], "{}")
}

// eachObject calls visit for each object in a value, with the name of its schema.
func (d *describedNode) eachObject(schema apiSchema, value any, visit func(name string, object map[string]any)) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			d.eachObject(*schema.Items, item, visit)
		}
	case map[string]any:
		name := path.Base(schema.Ref)
		visit(name, value)
		for field, property := range d.schemas[name].Properties {
			d.eachObject(property, value[field], visit)
		}
	}
}

// wantValid checks the enumerations and the required fields of an object.
func (d *describedNode) wantValid(name string, object map[string]any) {
	for field, property := range d.schemas[name].Properties {
		if word, ok := object[field].(string); ok && property.Enum != nil && !slices.Contains(property.Enum, word) {
			d.t.Errorf("%s.%s is %s, which is not described", name, field, word)
		}
	}
	for _, field := range d.schemas[name].Required {
		if object[field] == nil {
			d.t.Errorf("%s lacks the required field %s: %v", name, field, object)
		}
	}
}

// omitRequiredFields sends an example without each of its required fields in turn.
func (d *describedNode) omitRequiredFields(method string, example any) {
	d.eachObject(d.methods[method].request, example, func(name string, object map[string]any) {
		d.wantValid(name, object)
		for _, field := range d.schemas[name].Required {
			value := object[field]
			delete(object, field)
			if _, failure := d.call(method, example); !strings.Contains(failure, "invalid_argument") && !strings.Contains(failure, "not_found") {
				d.t.Errorf("%s without %s.%s: failure %q", method, name, field, failure)
			}
			object[field] = value
			d.proven[name+"."+field] = true
		}
	})
}

// await repeats a call until the response has one of the statuses.
func (d *describedNode) await(method, request string, statuses ...any) {
	d.t.Helper()
	timeout := time.After(time.Minute)
	for tick := time.Tick(10 * time.Millisecond); ; {
		messages, failure := d.call(method, json.RawMessage(request))
		if failure == "" && slices.Contains(statuses, messages[0].(map[string]any)["status"]) {
			return
		}
		select {
		case <-tick:
		case <-timeout:
			d.t.Fatalf("%s %s: still %v %s", method, request, messages, failure)
		}
	}
}

// prepare brings about the state that the example of a method needs.
func (d *describedNode) prepare(method string) {
	switch method {
	case "RetryTransfer":
		d.await("GetTransfer", `{"id": "march"}`, "FAILED")
	case "GetTask":
		d.await("GetTask", `{"id": "task_quarter"}`, "PENDING", "RUNNING")
	case "RetryCompletionGroup", "DeleteCompletionGroup":
		d.await("GetCompletionGroup", `{"id": "quarter"}`, "FAILED")
	case "CancelCompletionGroup":
		d.call("CreateCompletionGroup", json.RawMessage(`{"completionGroup": {"id": "mistake"}}`))
	case "RedeliverTask", "DeleteTask":
		d.await("CancelTask", `{"id": "task_quarter"}`, "DEAD_LETTER")
	case "ApproveSync":
		if err := os.CopyFS(d.root, fstest.MapFS{"archive/a": {}, "archive/b": {}}); err != nil {
			d.t.Fatal(err)
		}
		d.call("CreateSync", json.RawMessage(`{"run": true, "sync": {"name": "archive", "delete": "ALL", "maxDelete": "1",
			"template": {"source": {"url": "file:///srv/files/in/"}, "destination": {"url": "file:///srv/files/archive/"}}}}`))
		d.await("GetSync", `{"name": "archive"}`, "NEEDS_APPROVAL")
	}
}

// TestOpenAPIExamples checks that a node accepts the example of each method, that it refuses the example
// without a required field, and that responses have their required fields.
func TestOpenAPIExamples(t *testing.T) {
	t.Parallel()
	d := startDescribed(t)
	d.origin.Handle("/march.csv", http.NotFoundHandler())
	d.origin.Handle("/urls.txt", http.NotFoundHandler())
	d.origin.Handle("/hook", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }))
	source, err := os.ReadFile("../api/openapi/gen/examples.yaml")
	if err != nil {
		t.Fatal(err)
	}
	untested := maps.Clone(d.methods)
	for _, method := range regexp.MustCompile(`(?m)^\w+`).FindAllString(string(source), -1) {
		delete(untested, method)
		example := d.schemas[method+"Request"].Examples[0]
		d.prepare(method)
		d.omitRequiredFields(method, example)
		messages, failure := d.call(method, example)
		if failure != "" {
			t.Errorf("the example of %s: %s", method, failure)
		}
		for _, message := range messages {
			d.eachObject(d.methods[method].response, message, d.wantValid)
		}
	}
	for method := range untested {
		t.Errorf("%s has no example", method)
	}
	for name, schema := range d.schemas {
		for _, field := range schema.Required {
			if !d.proven[name+"."+field] && !ofEventOrLine.MatchString(name) {
				t.Errorf("no example shows that %s.%s is required", name, field)
			}
		}
	}
}

// sample returns a value of a schema that is not the default.
func (s apiSchema) sample() any {
	switch {
	case s.Ref != "":
		return map[string]any{}
	case s.Items != nil:
		return []any{s.Items.sample()}
	case s.Enum != nil:
		return s.Enum[1]
	case s.Type == "object":
		return map[string]any{"a": "1"}
	case s.Type == "boolean":
		return true
	case s.Format == "date-time":
		return "2030-01-01T00:00:00Z"
	}
	return "1"
}

// TestFieldsOfTheServerAreReadOnly sends each field that the document allows in a resource. The invalid name
// keeps the requests from taking effect.
func TestFieldsOfTheServerAreReadOnly(t *testing.T) {
	t.Parallel()
	d := startDescribed(t)
	for _, name := range []string{"Transfer", "Sync", "Group", "CompletionGroup", "WarmSet", "Remote"} {
		properties := d.schemas[name].Properties
		key := "name"
		if _, found := properties["id"]; found {
			key = "id"
		}
		for field, property := range properties {
			resource := map[string]any{field: property.sample()}
			resource[key] = "-"
			_, failure := d.call("Create"+name, map[string]any{strings.ToLower(name[:1]) + name[1:]: resource})
			refused := strings.Contains(failure, "read-only")
			if (refused && !property.ReadOnly) || (!refused && field == "createTime") {
				t.Errorf("%s.%s has readOnly %t: %s", name, field, property.ReadOnly, failure)
			}
		}
	}
}
