package openapi

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	_ "godwit/protos/godwit/v1" // registers what is described
)

// schema is the part of JSON Schema that the document uses.
type schema struct {
	Type       string            `yaml:"type"`
	Format     string            `yaml:"format"`
	Ref        string            `yaml:"$ref"`
	Enum       []string          `yaml:"enum"`
	Items      *schema           `yaml:"items"`
	Properties map[string]schema `yaml:"properties"`
	Additional any               `yaml:"additionalProperties"`
}

type content map[string]struct {
	Schema schema `yaml:"schema"`
}

type document struct {
	Paths map[string]struct {
		Post *struct {
			OperationID string `yaml:"operationId"`
			RequestBody struct {
				Content content `yaml:"content"`
			} `yaml:"requestBody"`
			Responses map[string]struct {
				Content content `yaml:"content"`
			} `yaml:"responses"`
		} `yaml:"post"`
	} `yaml:"paths"`
	Components struct {
		Schemas map[string]schema `yaml:"schemas"`
	} `yaml:"components"`
}

func parse(t *testing.T) document {
	t.Helper()
	var doc document
	if err := yaml.Unmarshal(Document, &doc); err != nil {
		t.Fatal(err)
	}
	return doc
}

func ref(m protoreflect.Descriptor) string { return "#/components/schemas/" + string(m.Name()) }

// files returns all .proto files of the API.
func files() []protoreflect.FileDescriptor {
	var all []protoreflect.FileDescriptor
	protoregistry.GlobalFiles.RangeFilesByPackage("godwit.v1", func(file protoreflect.FileDescriptor) bool {
		all = append(all, file)
		return true
	})
	return all
}

func TestPathsAreTheMethods(t *testing.T) {
	doc := parse(t)
	described := 0
	for path := range doc.Paths {
		if strings.Contains(path, ".") && strings.Count(path, "/") == 2 {
			described++
		}
	}
	methods := 0
	for _, file := range files() {
		services := file.Services()
		for i := range services.Len() {
			for j := range services.Get(i).Methods().Len() {
				methods++
				checkMethod(t, doc, services.Get(i), services.Get(i).Methods().Get(j))
			}
		}
	}
	if described != methods {
		t.Errorf("%d methods are described, there are %d", described, methods)
	}
}

func checkMethod(t *testing.T, doc document, service protoreflect.ServiceDescriptor, method protoreflect.MethodDescriptor) {
	t.Helper()
	path := "/" + string(service.FullName()) + "/" + string(method.Name())
	post := doc.Paths[path].Post
	if post == nil {
		t.Errorf("%s is not described", path)
		return
	}
	media := "application/json"
	if method.IsStreamingServer() || method.IsStreamingClient() {
		media = "application/connect+json"
	}
	if got := post.RequestBody.Content[media].Schema.Ref; got != ref(method.Input()) {
		t.Errorf("%s takes %q, want %q", path, got, ref(method.Input()))
	}
	if got := post.Responses["200"].Content[media].Schema.Ref; got != ref(method.Output()) {
		t.Errorf("%s answers %q, want %q", path, got, ref(method.Output()))
	}
	if post.OperationID != string(method.Name()) {
		t.Errorf("%s has the id %q", path, post.OperationID)
	}
}

func TestOperationsHaveSummaries(t *testing.T) {
	var doc struct {
		Paths, Webhooks map[string]map[string]struct{ Summary string }
	}
	if err := yaml.Unmarshal(Document, &doc); err != nil {
		t.Fatal(err)
	}
	maps.Copy(doc.Paths, doc.Webhooks)
	for path, methods := range doc.Paths {
		for method, operation := range methods {
			if operation.Summary == "" {
				t.Errorf("%s %s has no summary", method, path)
			}
		}
	}
	if got, want := doc.Paths["/v1/completions/{id}"]["get"].Summary, "Get completion group"; got != want {
		t.Errorf("got the summary %q, want %q", got, want)
	}
}

// ofEventOrLine matches the schemas that TestOpenAPIDescribesEventsAndLines in node/systemtest compares with real ones.
var ofEventOrLine = regexp.MustCompile(`(Event|Data|Line)$`)

func TestSchemasAreTheMessages(t *testing.T) {
	doc := parse(t)
	known := map[string]bool{"Failure": true}
	var check func(protoreflect.MessageDescriptors)
	check = func(messages protoreflect.MessageDescriptors) {
		for i := range messages.Len() {
			m := messages.Get(i)
			if scopesEnum := m.Fields().Len() == 0 && m.Enums().Len() > 0; scopesEnum || m.IsMapEntry() {
				continue
			}
			known[string(m.Name())] = true
			checkMessage(t, doc, m)
			check(m.Messages())
		}
	}
	for _, file := range files() {
		check(file.Messages())
	}
	for name := range doc.Components.Schemas {
		if !known[name] && !ofEventOrLine.MatchString(name) {
			t.Errorf("%s is described but does not exist", name)
		}
	}
}

// TestGeneratedNames checks the names for a Go client that oapi-codegen generates from the
// description. Besides a type for each schema, the generator creates types named after the
// operations, and it renames schemas that have an x-go-name.
func TestGeneratedNames(t *testing.T) {
	var doc struct {
		Paths map[string]map[string]struct {
			OperationID string `yaml:"operationId"`
		}
		Components struct {
			Schemas map[string]struct {
				GoName string `yaml:"x-go-name"`
			}
		}
	}
	if err := yaml.Unmarshal(Document, &doc); err != nil {
		t.Fatal(err)
	}
	from := map[string]string{}
	take := func(name, owner string) {
		if other, taken := from[name]; taken {
			t.Errorf("%s and %s both become type %s", owner, other, name)
		}
		from[name] = owner
	}
	for name, schema := range doc.Components.Schemas {
		take(cmp.Or(schema.GoName, name), "schema "+name)
	}
	for path, methods := range doc.Paths {
		for method, operation := range methods {
			id := operation.OperationID
			if id == "" {
				t.Fatalf("%s %s has no operationId", method, path)
			}
			for _, suffix := range []string{"Response", "Params", "JSONRequestBody"} {
				take(strings.ToUpper(id[:1])+id[1:]+suffix, method+" "+path)
			}
		}
	}
}

func TestReferencesResolve(t *testing.T) {
	schemas := parse(t).Components.Schemas
	for _, match := range regexp.MustCompile(`#/components/schemas/(\w+)`).FindAllSubmatch(Document, -1) {
		if _, found := schemas[string(match[1])]; !found {
			t.Errorf("%s is not described", match[1])
		}
	}
}

func checkMessage(t *testing.T, doc document, m protoreflect.MessageDescriptor) {
	t.Helper()
	got, ok := doc.Components.Schemas[string(m.Name())]
	if !ok {
		t.Errorf("%s is not described", m.Name())
		return
	}
	if got.Additional != nil != strings.HasSuffix(string(m.Name()), "Request") {
		t.Errorf("%s: only requests refuse other properties", m.Name())
	}
	if len(got.Properties) != m.Fields().Len() {
		t.Errorf("%s has %d fields, %d are described", m.Name(), m.Fields().Len(), len(got.Properties))
	}
	for j := range m.Fields().Len() {
		checkField(t, got, m.Fields().Get(j))
	}
}

func checkField(t *testing.T, in schema, fd protoreflect.FieldDescriptor) {
	t.Helper()
	got, ok := in.Properties[fd.JSONName()]
	switch {
	case !ok:
		t.Errorf("%s is not described", fd.FullName())
	case fd.IsMap():
		if got.Type != "object" || got.Additional == nil {
			t.Errorf("the map %s is described as %+v, want an object with additional properties", fd.FullName(), got)
		}
	case fd.IsList():
		if got.Type != "array" || got.Items == nil {
			t.Errorf("the list %s is described as %+v, want an array with items", fd.FullName(), got)
			return
		}
		checkValue(t, *got.Items, fd)
	default:
		checkValue(t, got, fd)
	}
}

// checkValue compares with the JSON mapping of protobuf.
func checkValue(t *testing.T, got schema, fd protoreflect.FieldDescriptor) {
	t.Helper()
	want := schema{}
	switch fd.Kind() {
	case protoreflect.StringKind:
		want.Type = "string"
	case protoreflect.BoolKind:
		want.Type = "boolean"
	case protoreflect.BytesKind:
		want.Type = "string"
		want.Format = "byte"
	case protoreflect.Int32Kind:
		want.Type = "integer"
		want.Format = "int32"
	case protoreflect.Int64Kind:
		want.Type = "string"
		want.Format = "int64"
	case protoreflect.DoubleKind:
		want.Type = "number"
		want.Format = "double"
	case protoreflect.EnumKind:
		want.Type = "string"
		values := fd.Enum().Values()
		for i := range values.Len() {
			want.Enum = append(want.Enum, string(values.Get(i).Name()))
		}
	case protoreflect.MessageKind:
		switch fd.Message().FullName() {
		case "google.protobuf.Timestamp":
			want = schema{Type: "string", Format: "date-time"}
		case "google.protobuf.Duration", "google.protobuf.FieldMask":
			// JSON Schema's duration format has a different syntax.
			want = schema{Type: "string"}
		default:
			want.Ref = ref(fd.Message())
		}
	default:
		t.Errorf("%s: how is a %s described?", fd.FullName(), fd.Kind())
	}
	if got.Type != want.Type || got.Format != want.Format || got.Ref != want.Ref || !slices.Equal(got.Enum, want.Enum) {
		t.Errorf("%s: described as %+v, want %+v", fd.FullName(), got, want)
	}
}
