//go:build integration || race

package systemtest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"go.yaml.in/yaml/v4"

	"godwit/node/api/openapi"
	"godwit/node/config"
	"godwit/node/nodetest"
)

// ofEventOrLine matches the schemas that no request uses.
var ofEventOrLine = regexp.MustCompile(`(Event|Data|Line)$`)

// valueSchema is the part of JSON Schema that describes events and lines.
type valueSchema struct {
	Ref        string `yaml:"$ref"`
	Type       string
	Const      string
	Enum       []string
	Items      *valueSchema
	Properties map[string]valueSchema
	Additional yaml.Node `yaml:"additionalProperties"`
	Required   []string
	AllOf      []valueSchema `yaml:"allOf"`
	AnyOf      []valueSchema `yaml:"anyOf"`
}

type describedBody struct {
	Content      map[string]struct{ Schema valueSchema }
	WatchContent map[string]struct{ Schema valueSchema } `yaml:"x-watch-content"`
}

// description is the OpenAPI document.
type description struct {
	Paths map[string]struct {
		Get struct{ Responses map[string]describedBody }
	}
	Webhooks map[string]struct {
		Post struct {
			RequestBody describedBody `yaml:"requestBody"`
		}
	}
	Components struct{ Schemas map[string]valueSchema }
}

func readDescription(t *testing.T) *description {
	t.Helper()
	var d description
	if err := yaml.Unmarshal(openapi.Document, &d); err != nil {
		t.Fatal(err)
	}
	return &d
}

// resolve follows a reference, and merges the parts of allOf.
func (d *description) resolve(s valueSchema) valueSchema {
	if s.Ref != "" {
		s = d.Components.Schemas[path.Base(s.Ref)]
	}
	if s.AllOf == nil {
		return s
	}
	merged := valueSchema{Type: "object", Properties: map[string]valueSchema{}}
	for _, part := range s.AllOf {
		part = d.resolve(part)
		maps.Copy(merged.Properties, part.Properties)
		merged.Required = append(merged.Required, part.Required...)
	}
	return merged
}

// differences returns how a value differs from a schema. Unlike in JSON Schema, a field that is not described is one.
func (d *description) differences(s valueSchema, value any, at string) (found []string) {
	for _, choice := range s.AnyOf {
		more := d.differences(choice, value, at)
		if more == nil {
			return nil
		}
		found = append(found, more...)
	}
	if found != nil {
		return found
	}
	s = d.resolve(s)
	fits := false
	switch value := value.(type) {
	case nil:
		fits = true // it stands for an absent field
	case bool:
		fits = s.Type == "boolean"
	case float64:
		fits = s.Type == "integer" || s.Type == "number"
	case string:
		fits = s.Type == "string" && (s.Const == "" || s.Const == value) && (s.Enum == nil || slices.Contains(s.Enum, value))
	case []any:
		fits = s.Type == "array"
		for i := 0; fits && i < len(value); i++ {
			found = append(found, d.differences(*s.Items, value[i], at+"[]")...)
		}
	case map[string]any:
		fits = s.Type == "object"
		found = d.fieldDifferences(s, value, at)
	}
	if !fits {
		return []string{fmt.Sprintf("%s is %v, but described as %s %s", at, value, s.Type, s.Const)}
	}
	return found
}

func (d *description) fieldDifferences(s valueSchema, object map[string]any, at string) (found []string) {
	for _, name := range s.Required {
		if object[name] == nil {
			found = append(found, at+" lacks "+name)
		}
	}
	for name, value := range object {
		property, described := s.Properties[name]
		if !described && (s.Additional.IsZero() || s.Additional.Decode(&property) != nil) {
			found = append(found, at+"."+name+" is not described")
			continue
		}
		found = append(found, d.differences(property, value, at+"."+name)...)
	}
	return found
}

func (d *description) wantDescribed(t *testing.T, what string, s valueSchema, text string) {
	t.Helper()
	var value any
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Errorf("%s: %q is not JSON: %v", what, text, err)
	}
	if found := d.differences(s, value, "$"); found != nil {
		t.Errorf("%s differs from the OpenAPI document: %q\n%s", what, found, text)
	}
}

// readFor returns the body that a GET has received by the end of a time.
func (b *badNode) readFor(limit time.Duration, path string) string {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.t.Context(), limit)
	defer cancel()
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+b.Addr()+path, nil)
	res, err := nodetest.HTTPClient(b.Node).Do(req)
	if err != nil {
		b.t.Fatalf("GET %s: %v", path, err)
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body) // some streams never end
	return string(body)
}

// causeEveryEvent makes the node send each type of event to a URL.
func (b *badNode) causeEveryEvent(receiver string) {
	hook := fmt.Sprintf(`"webhook": {"url": %q}`, receiver)
	notify := `"notifications": [{"channel": "team", "success": "yes", "failure": "no", "tag": "t", "ttl": "600s"}]`
	b.origin.Handle("/missing", http.NotFoundHandler())
	if err := os.CopyFS(b.root, fstest.MapFS{"in/a": {Data: []byte("a")}, "inbox/b": {Data: []byte("b")}}); err != nil {
		b.t.Fatal(err)
	}
	for id, fields := range map[string]string{
		"whole":   hook + ", " + notify,
		"summary": fmt.Sprintf(`"webhook": {"url": %q, "summary": true}`, receiver),
		"failing": hook + `, "policy": "ALL_SUCCEEDED", "webhookOnFailure": true, "labels": {"a": "b"}`,
	} {
		b.want("", createCompletion, fmt.Sprintf(`{"completionGroup": {"id": %q, "autoEnableAfter": "5s", %s}}`, id, fields))
		b.want("", createTransfer, b.downloadOf(id+"-good", "/f", fmt.Sprintf(`, "completionGroup": %q, %s, %s`, id, hook, notify)))
		b.want("", createTransfer, b.downloadOf(id+"-bad", "/missing", fmt.Sprintf(`, "completionGroup": %q, %s`, id, hook)))
	}
	b.want("", createTransfer, b.downloadOf("paused", "/missing", fmt.Sprintf(`, "recoverableStatuses": [404], "resolver": {"url": %q}`, receiver)))
	for name, fields := range map[string]string{"in": notify, "inbox": `"removeSource": true, "expectEvery": "60s"`, "missing": notify} {
		b.want("", "SyncService/CreateSync", fmt.Sprintf(`{"run": true, "sync": {"name": %q, %s, %s, "template":
			{"source": {"url": "file://%[4]s/%[1]s/"}, "destination": {"url": "file://%[4]s/%[1]s-copy/"}}}}`, name, hook, fields, b.root))
	}
	time.Sleep(10 * time.Minute)
}

func TestOpenAPIDescribesEventsAndLines(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		d := readDescription(t)
		types := make(chan string, 1000)
		receiver := nodetest.StartServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			eventType, _ := answer{body: string(body)}.field("type").(string)
			d.wantDescribed(t, eventType, d.Webhooks[eventType].Post.RequestBody.Content[r.Header.Get("Content-Type")].Schema, string(body))
			types <- eventType
			w.WriteHeader(http.StatusNoContent)
		}))
		secret := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(secret, []byte(paritySecret), 0o600); err != nil {
			t.Fatal(err)
		}
		b := startBad(t, func(c *config.Config) {
			c.Channels = map[string]config.Channel{"team": {Webhook: receiver.URL, SecretFile: secret}}
		})
		b.causeEveryEvent(receiver.URL)
		unseen := maps.Clone(d.Webhooks)
		for len(types) > 0 {
			delete(unseen, <-types)
		}
		for eventType := range unseen {
			t.Errorf("the event %s is described, but was not sent", eventType)
		}

		requests := map[string]string{
			"/v1/summary":              "/v1/summary?watch",
			"/v1/transfers":            "/v1/transfers?watch",
			"/v1/transfers/{id}":       "/v1/transfers/whole-bad?watch",
			"/v1/completions/{id}":     "/v1/completions/failing?watch",
			"/v1/syncs/{name}":         "/v1/syncs/in?watch",
			"/v1/syncs/{name}/entries": "/v1/syncs/in/entries",
			"/v1/entries":              "/v1/entries?url=file://" + b.root + "/",
		}
		for route, item := range d.Paths {
			response := item.Get.Responses["200"]
			lines, streams := response.Content["application/x-ndjson"]
			if !streams {
				lines, streams = response.WatchContent["application/x-ndjson"]
			}
			if !streams {
				continue
			}
			for line := range strings.SplitSeq(strings.TrimSpace(b.readFor(5*time.Second, requests[route])), "\n") {
				d.wantDescribed(t, "a line of "+route, lines.Schema.AnyOf[0], line)
			}
			delete(requests, route)
		}
		if len(requests) > 0 {
			t.Errorf("the lines of these routes are not described: %v", requests)
		}
	})
}
