package auth

import (
	"testing"

	"godwit/internal/network"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

func TestTasksThatWouldFailAreRefused(t *testing.T) {
	rules := Rules{Policy: network.ServerPolicy(nil, nil), Roots: []string{"/srv"}}
	submit := func(source, destination string) *task.Spec {
		return &task.Spec{Kind: task.Submit, Template: &request.Spec{Source: place.EndAt(source), Destination: place.EndAt(destination)}}
	}
	for _, row := range []struct {
		spec  *task.Spec
		code  errcode.Code
		field string
	}{
		{nil, "", ""},
		{&task.Spec{Kind: task.Exec, Command: "index"}, "", ""},
		{&task.Spec{Kind: task.Webhook, URL: "https://hook.example/"}, "", ""},
		{&task.Spec{Kind: task.Webhook, URL: "http://127.0.0.1:80/"}, errcode.URLScheme, "webhook.url"},
		{&task.Spec{Kind: task.Webhook, URL: "https://127.0.0.1/"}, errcode.Egress, "webhook.url"},
		{submit("https://h/{name}", "file:///srv/{name}"), "", ""},
		{submit("https://10.0.0.1/{name}", "s3://bucket/{name}"), errcode.Egress, "submit.transfer.source.url"},
		{submit("https://h/{name}", "file:///etc/{name}"), errcode.PathDenied, "submit.transfer.destination.url"},
	} {
		e := rules.CheckTask(row.spec)
		if e == nil && row.code == "" {
			continue
		}
		if e == nil || e.Code != row.code || e.Field != row.field {
			t.Errorf("CheckTask(%+v) = %v, want the error code %q in the field %q", row.spec, e, row.code, row.field)
		}
	}
}
