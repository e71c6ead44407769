package protofield

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
)

type pin struct {
	Size int64 `record:"size"`
}

type limits struct {
	MaxSize int64         `option:"max_size"`
	MaxTime time.Duration `option:"max_time"`
}

type note struct {
	Channel string `option:"channel"`
}

type options struct {
	Method      string            `option:"method"`
	Connections int               `option:"connections"`
	NoShare     bool              `option:"no_share"`
	Priority    string            `option:"priority"`
	Start       time.Time         `option:"start_time"`
	Labels      map[string]string `option:"labels"`
	Notes       []note            `option:"notifications"`
	Limits      limits            `option:",inline"`
	Statuses    []int             `api:"recoverable_statuses" record:"recoverable"`
	Pin         pin               `record:"body_pin,omitempty"`
	Site        string            `record:"site,upper"`
	Untagged    string
}

var (
	shown  = New[options, pb.Transfer](API)
	stored = New[options, recordpb.Spec](Record, Convert("upper", strings.ToUpper, strings.ToLower))
)

func filled() options {
	return options{
		Method: "PUT", Connections: 7, NoShare: true, Priority: "HIGH", Start: time.Unix(60, 0).UTC(),
		Labels: map[string]string{"a": "b"}, Notes: []note{{"log"}}, Limits: limits{9, 2 * time.Second},
		Statuses: []int{401, 403}, Pin: pin{5}, Site: "s", Untagged: "kept",
	}
}

func wantMessage(t *testing.T, got proto.Message, text string) {
	t.Helper()
	want := got.ProtoReflect().New().Interface()
	if err := protojson.Unmarshal([]byte(text), want); err != nil {
		t.Fatal(err)
	}
	if !proto.Equal(got, want) {
		t.Errorf("encoded %v, want %v", got, want)
	}
}

const common = `"method":"PUT", "connections":7, "noShare":true, "priority":"HIGH", "startTime":"1970-01-01T00:01:00Z",
	"labels":{"a":"b"}, "notifications":[{"channel":"log"}], "maxSize":9`

func TestFieldsAreCopiedBothWays(t *testing.T) {
	want := filled()
	record := &recordpb.Spec{Group: "kept"}
	stored.Encode(record, &want)
	wantMessage(t, record, `{`+common+`, "group":"kept", "maxTimeMs":2000, "recoverable":[401,403], "bodyPin":{"size":5}, "site":"S"}`)
	got := options{Untagged: "kept"}
	stored.Decode(&got, record)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("decoded the record as %+v, want %+v", got, want)
	}

	message := shown.Message(&want)
	wantMessage(t, message, `{`+common+`, "maxTime":"2s", "recoverableStatuses":[401,403]}`)
	got = options{Pin: want.Pin, Site: want.Site, Untagged: "kept"}
	shown.Decode(&got, message)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("decoded the message as %+v, want %+v", got, want)
	}
}

func TestZeroValuesReplaceOthers(t *testing.T) {
	record := stored.Message(new(filled()))
	stored.Encode(record, &options{})
	wantMessage(t, record, `{}`)
	message := shown.Message(new(filled()))
	shown.Encode(message, &options{})
	wantMessage(t, message, `{}`)

	for _, empty := range []*recordpb.Spec{nil, {}} {
		got := filled()
		stored.Decode(&got, empty)
		if !reflect.DeepEqual(got, options{Untagged: "kept"}) {
			t.Errorf("decoded %#v as %+v", empty, got)
		}
	}
	if got := shown.Value(message); !reflect.DeepEqual(got, options{}) {
		t.Errorf("decoded an empty message as %+v", got)
	}
	if stored.Message(nil) != nil || stored.Optional(&options{}) != nil {
		t.Error("got a message for nothing, want nil")
	}
}

func TestStructAndMessageChangeIndependently(t *testing.T) {
	s := filled()
	record := stored.Message(&s)
	before := []proto.Message{record.GetStartTime(), record.GetBodyPin()}
	s.Labels["a"] = "changed"
	stored.Value(record).Labels["a"] = "changed"
	if got := record.GetLabels()["a"]; got != "b" {
		t.Errorf("the label of the message is %q, want b", got)
	}
	s.Start = s.Start.Add(time.Hour)
	s.Pin.Size++
	stored.Encode(record, &s)
	wantMessage(t, before[0], `"1970-01-01T00:01:00Z"`)
	wantMessage(t, before[1], `{"size":5}`)
}

func TestRewritingPlainValuesAllocatesNothing(t *testing.T) {
	s := &options{Method: "PUT", Connections: 7, Start: time.Now(), Limits: limits{9, time.Second}}
	record := stored.Message(s)
	if n := testing.AllocsPerRun(10, func() { stored.Encode(record, s); stored.Decode(s, record) }); n != 0 {
		t.Errorf("got %v allocations, want 0", n)
	}
}

func TestCopyTakesOneField(t *testing.T) {
	for path, want := range map[string]options{
		"method":        {Method: "PUT"},
		"max_size":      {Limits: limits{MaxSize: 9}},
		"start_time":    {Start: filled().Start},
		"body_pin.size": {Pin: pin{5}},

		"": {}, "body_pin": {}, "method.x": {}, "untagged": {}, "recoverable_statuses": {},
	} {
		var got options
		found := Copy(&got, new(filled()), Record, path)
		if !reflect.DeepEqual(got, want) || found == reflect.DeepEqual(want, options{}) {
			t.Errorf("Copy of %q gives %+v, %t; want %+v", path, got, found, want)
		}
	}
}

func useMapping[S any]() { New[S, pb.Transfer](API).Message(new(S)) }

func TestMismatchPanics(t *testing.T) {
	type missing struct {
		Minutes int64 `option:"minutes"`
	}
	type otherType struct {
		Connections int64 `option:"connections"`
	}
	type unknownModifier struct {
		Method string `option:"method,upper"`
	}
	type lostPresence struct {
		Connections *int `option:"connections"`
	}
	for name, use := range map[string]func(){
		"missing":          useMapping[missing],
		"other type":       useMapping[otherType],
		"unknown modifier": useMapping[unknownModifier],
		"lost presence":    useMapping[lostPresence],
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if text, _ := recover().(string); !strings.HasPrefix(text, "protofield: ") {
					t.Error("no panic of this package")
				}
			}()
			use()
		})
	}
}
