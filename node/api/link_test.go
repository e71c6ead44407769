package api

import (
	"context"
	"net/http"
	"testing"
	"time"

	"godwit/actors"
	"godwit/transfer/errcode"
	"godwit/transfer/link"
)

func (c *fakeCluster) Links() []actors.LinkStatus {
	return []actors.LinkStatus{{
		Link: &link.Link{Name: "lte", Class: link.Metered, Budget: link.Budget{Bytes: 100}, Price: 0.5},
		Now:  link.Rates{Down: 0, Up: link.Unlimited}, Used: 7, Start: time.Unix(0, 0), End: time.Unix(3600, 0),
	}}
}

func (c *fakeCluster) OpenLink(_ context.Context, name string, d time.Duration, by string) (actors.LinkStatus, error) {
	if name != "lte" {
		return actors.LinkStatus{}, &errcode.Error{Code: errcode.LinkNotFound, Message: "there is none"}
	}
	found := c.Links()[0]
	found.Openings = []link.Opening{{At: time.Unix(0, 0), Until: time.Unix(0, 0).Add(d), By: by}}
	return found, nil
}

func TestNetworkLinks(t *testing.T) {
	const lte = `{"name":"lte","class":"metered","hosts":[],"downRate":"0",` +
		`"budget":{"bytes":"100","usedBytes":"7","startTime":"1970-01-01T00:00:00Z","endTime":"1970-01-01T01:00:00Z"},"price":0.5,"openings":[`
	a := startAPI(t, nil)
	for _, row := range []struct{ method, body, want string }{
		{"ListLinks", `{}`, `{"links":[` + lte + `]}]}`},
		{"OpenLink", `{"name":"lte","duration":"60s"}`, lte + `{"time":"1970-01-01T00:00:00Z","endTime":"1970-01-01T00:01:00Z","by":"api"}]}`},
	} {
		if status, body := a.post(t, "ClusterService/"+row.method, row.body); status != http.StatusOK || body != row.want {
			t.Errorf("%s: %d\n%s, want\n%s", row.method, status, body, row.want)
		}
	}
	status, body := a.post(t, "ClusterService/OpenLink", `{"name":"dsl"}`)
	wantFailure(t, status, body, http.StatusNotFound, errcode.LinkNotFound, "")
	status, body = a.post(t, "ClusterService/OpenLink", `{"name":"lte","duration":"9999999s"}`)
	wantFailure(t, status, body, http.StatusBadRequest, errcode.Duration, "duration")
}
