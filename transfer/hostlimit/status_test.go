package hostlimit

import (
	"reflect"
	"strings"
	"testing"
)

func TestBottleneck(t *testing.T) {
	both := Limits{4, 10}
	requests := []Waiting{{Requests: 1}}
	for want, s := range map[string]Status{
		"":                       {Stated: both},
		"(--request-rate 10)":    {Stated: both, Allowed: both, Connections: 3, Waiting: requests},
		"(--host-connections 4)": {Stated: both, Allowed: both, Connections: 4, Waiting: requests},
		"(--host-connections)":   {Waiting: []Waiting{{Jobs: 1}}},
		"to avoid it":            {Stated: both, Throttled: true, Waiting: requests},
	} {
		if got := s.Bottleneck(); !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("the bottleneck of %+v is %q, want %q in it", s, got, want)
		}
	}
}

func TestMerge(t *testing.T) {
	got := Merge([]Status{
		{Host: "s3://lake", Allowed: Limits{256, 0}, Connections: 1},
		{Host: "refusing", Allowed: Limits{2, 5}, Throttled: true, Refusals: 3, Waiting: []Waiting{{Node: "b"}}},
		{Host: "paced", Stated: Limits{0, 9}, Allowed: Limits{10, 3}},
		{Host: "s3://lake", Allowed: Limits{256, 0}, Connections: 2},
		{Host: "refusing", Allowed: Limits{1, 4}, Throttled: true, Refusals: 1, Waiting: []Waiting{{Node: "a"}}},
	})
	want := []Status{
		{Host: "paced", Stated: Limits{0, 9}, Allowed: Limits{32, 9}},
		{Host: "refusing", Allowed: Limits{3, 9}, Throttled: true, Refusals: 4, Waiting: []Waiting{{Node: "a"}, {Node: "b"}}},
		{Host: "s3://lake", Allowed: Limits{512, 0}, Connections: 3},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
